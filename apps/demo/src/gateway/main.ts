import type { PageServer } from "@pipit/nodes/page";
import { followParent, notifyParent, stopWhenAsked } from "@pipit/nodes/parent";
import { readAdminToken } from "../processes/admin-token.ts";
import type { GatewaySettings } from "../processes/settings.ts";
import { pipitFeed } from "./pipit-feed.ts";
import { servePage } from "./serve-page.ts";

/* The gateway serves the page and its live updates. It calls the services, and receives the stations' sensor readings. */

followParent();
const settings = JSON.parse(process.argv[2] ?? "") as GatewaySettings;
try {
  const page = await openPage(settings);
  stopWhenAsked("The gateway", () => page.close());
  notifyParent({ type: "ready", url: page.url });
} catch (error) {
  notifyParent({ type: "failed", reason: reasonOf(error, settings.port) });
  process.exit(1);
}

/** Joins the cluster as a client, and serves the page. */
async function openPage({ seeds, port, adminTokenPath, dataDir }: GatewaySettings): Promise<PageServer> {
  const feed = pipitFeed({ seeds, adminToken: readAdminToken(adminTokenPath), dataDir });
  try {
    return await servePage({ feed, port });
  } catch (error) {
    await feed.close();
    throw error;
  }
}

function reasonOf(error: unknown, port: number): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return code === "EADDRINUSE" ? `port ${port} is taken by another program; choose one with --port` : message;
}
