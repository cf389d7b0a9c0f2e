import { native, routes } from "./routes.ts";
import { searchForSecrets } from "./secrets.ts";

searchForSecrets([native, ...routes], 60);
