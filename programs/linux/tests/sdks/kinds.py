"""States each kind of assertion, and is killed at once. The argument names the one that is false."""

import os
import signal
import sys

from antithesis import assertions, lifecycle, random

wrong, details = sys.argv[1], {"total": 299, "owner": "Zoë"}
lifecycle.setup_complete(details)
assertions.sometimes(random.get_random() != random.get_random(), "often", details)
assertions.sometimes(False, "never", details)
assertions.reachable("here", details)
assertions.always(wrong != "always", "kind: always", details)
assertions.always_or_unreachable(wrong != "optional", "kind: optional", details)
if wrong == "unreachable":
    assertions.unreachable("kind: unreachable", details)
os.kill(os.getpid(), signal.SIGKILL)
