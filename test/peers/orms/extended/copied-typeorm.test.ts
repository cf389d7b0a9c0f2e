import { copiedTypeOrm } from "../copied-stores.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(copiedTypeOrm);
