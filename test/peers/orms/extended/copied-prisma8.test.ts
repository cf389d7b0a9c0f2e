import { copiedPrisma8 } from "../copied-stores.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(copiedPrisma8);
