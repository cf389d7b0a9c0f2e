import { installConsul } from "../servers/consul-server.ts";
import { installNacos } from "./nacos-server.ts";

export async function install(): Promise<Record<string, string>> {
  return { ...(await installConsul()), ...(await installNacos()) };
}
