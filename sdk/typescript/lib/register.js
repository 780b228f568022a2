// Prepares the process for the simulator. As a module, it runs only once.
"use strict";

require("./pipes").redirectStdout();
require("./builtins").replaceBuiltins();
