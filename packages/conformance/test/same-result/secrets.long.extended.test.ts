import { native, routes } from "./routes.ts";
import { searchForSecrets } from "./secrets.ts";

await searchForSecrets([native, ...routes], 60);
