// The folder types declares and documents the public interface, and tsc checks this folder against it. The code is
// CommonJS with its types in comments, so that any project can use it by path, without a build.
"use strict";

const { payloadOf } = require("./base-node");
const { Node } = require("./node");
const { RaftNode } = require("./raft-node");
const { serve } = require("./server");

module.exports = { Node, RaftNode, payloadOf, serve };
