export { type AppCommand, runApp } from "./command-line.ts";
export { askToStop, ready } from "./processes/child.ts";
export { NodeProcess, type NodeState, WrongState } from "./processes/node-process.ts";
export { Nursery } from "./processes/nursery.ts";
export { type RunningNode, type RunningNodes, startNodes, type StartNodesOptions } from "./start-nodes.ts";
export { buildPrograms, programFile } from "./processes/programs.ts";
