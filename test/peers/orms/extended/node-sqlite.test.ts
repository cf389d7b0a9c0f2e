import { nodeSqlite } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(nodeSqlite);
