import "server-only";
import { createClient } from "pipit";
import { Sessions, Sightings } from "@/backend/contract";

const client = createClient({ target: `127.0.0.1:${process.env.BACKEND_PORT ?? 50051}` });

export const sessions = client.service(Sessions);
export const sightings = client.service(Sightings);
