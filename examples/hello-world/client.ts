import { createClient } from "pipit";
import { Greeter } from "./contract.ts";

const client = createClient({ target: `127.0.0.1:${process.env.PORT ?? 50051}` });
try {
  const { message } = await client.service(Greeter).sayHello({ name: process.argv[2] ?? "world" });
  console.log(message);
} finally {
  await client.close();
}
