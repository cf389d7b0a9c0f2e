import { rpc } from "@/lib/server";

export const POST = rpc.fetch;
