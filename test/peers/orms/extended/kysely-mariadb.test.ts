import { kyselyOnMariaDb } from "../libraries.ts";
import { testLibrary } from "../suite.ts";

await testLibrary(kyselyOnMariaDb);
