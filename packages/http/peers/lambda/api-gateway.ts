// Imitates API Gateway's Lambda proxy integration, in both versions of its payload format.
import { isUtf8 } from "node:buffer";

export type PayloadVersion = "1.0" | "2.0";
export type LambdaHandler = (event: object, context: object) => Promise<LambdaResult>;

interface LambdaResult {
  readonly statusCode: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Only in version 1.0. */
  readonly multiValueHeaders?: Readonly<Record<string, readonly string[]>>;
  /** Only in version 2.0. */
  readonly cookies?: readonly string[];
  readonly body: string;
  readonly isBase64Encoded: boolean;
}

const sourceIp = "127.0.0.1";

/** Returns a `fetch` that invokes the handler with an event, and opens no socket. */
export function apiGateway(version: PayloadVersion, handler: LambdaHandler): typeof fetch {
  return async (input, init) => {
    const event = await toEvent(version, new Request(input, init));
    return toResponse(version, await handler(event, {}));
  };
}

async function toEvent(version: PayloadVersion, request: Request): Promise<object> {
  const { method } = request;
  const { host, pathname: path, searchParams } = new URL(request.url);
  const headers: Record<string, string> = { host, ...Object.fromEntries(request.headers) };
  const bytes = Buffer.from(await request.arrayBuffer());
  const isBase64Encoded = !isUtf8(bytes);
  const body = bytes.length === 0 ? undefined : bytes.toString(isBase64Encoded ? "base64" : "utf8");
  if (version === "1.0") {
    return {
      httpMethod: method,
      path,
      headers,
      multiValueHeaders: toMultiValue(Object.entries(headers)),
      multiValueQueryStringParameters: toMultiValue([...searchParams]),
      requestContext: { stage: "prod", identity: { sourceIp } },
      body: body ?? null,
      isBase64Encoded,
    };
  }
  const { cookie, ...others } = headers;
  return {
    version,
    rawPath: path,
    rawQueryString: String(searchParams),
    headers: others,
    cookies: cookie?.split("; "),
    requestContext: { stage: "$default", http: { method, path, sourceIp } },
    body,
    isBase64Encoded,
  };
}

function toMultiValue(entries: [string, string][]): Record<string, string[]> {
  return Object.fromEntries(entries.map(([name, value]) => [name, [value]]));
}

function toResponse(version: PayloadVersion, result: LambdaResult): Response {
  const headers = new Headers(result.headers);
  const repeated = version === "1.0" ? result.multiValueHeaders : { "set-cookie": result.cookies ?? [] };
  for (const [name, values] of Object.entries(repeated ?? {})) {
    for (const value of values) headers.append(name, value);
  }
  const body = Buffer.from(result.body, result.isBase64Encoded ? "base64" : "utf8");
  return new Response(body.length === 0 ? null : body, { status: result.statusCode, headers });
}
