import { ports } from "./http-mounts.ts";
import { longHttpRows } from "./http-rows.ts";
import { testResets } from "./reset-table.ts";

testResets(longHttpRows(ports));
