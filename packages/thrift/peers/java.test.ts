// Apache Thrift's Java and Pipit, both ways.
import { testPeer } from "./suite.ts";

const args = ["-Dfile.encoding=UTF-8", "-cp", process.env["JAVA_PEER"] as string, "Echo"];
testPeer({ name: "Java", command: "java", args, hasUuids: true });
