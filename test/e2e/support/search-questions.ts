/** A question, the words typed into the site's search, and the sections of `docs/` that answer it. */
export type Question = readonly [question: string, query: string, answers: readonly string[]];

/**
 * Everyday questions of backend developers, web developers and operators. They are model-written, before the model read
 * the manual, and model-labelled. If a query misses, improve the manual or the search, and leave the query unchanged.
 */
export const questions: readonly Question[] = [
  ["How do I install it?", "install", ["setup#installation", "setup#installation-and-setup"]],
  ["How do I write my first service?", "getting started", ["tutorial#tutorial-getting-started"]],
  [
    "How do I set a timeout on a call?",
    "timeout",
    [
      "retry-rules#timeouts-and-deadlines",
      "timeouts-and-retries#timeouts-and-retries",
      "timeouts-and-retries#set-a-timeout",
    ],
  ],
  [
    "How do I retry failed calls?",
    "retry failed calls",
    [
      "timeouts-and-retries#allow-retries",
      "retry-rules#when-a-call-is-retried",
      "retry-rules#retry-policy-of-a-client",
    ],
  ],
  [
    "How do I throw and catch errors?",
    "error handling",
    ["errors#error-handling", "errors#throw-and-catch-an-error", "errors#custom-errors"],
  ],
  [
    "How do I authenticate callers?",
    "authentication",
    ["authentication#authentication-and-authorization", "authentication#jwt-middleware"],
  ],
  ["How do I run code around every call?", "middleware", ["middleware#middleware-interceptors"]],
  ["How do I stream results?", "server streaming", ["streaming#server-streaming"]],
  [
    "How do I validate input with Zod?",
    "zod validation",
    ["requests-and-replies#validation-with-zod-valibot-or-arktype"],
  ],
  [
    "How do I call an existing gRPC service?",
    "call grpc service",
    ["grpc#calling-a-grpc-server", "grpc#calling-a-python-go-or-java-service"],
  ],
  [
    "How do I get types from a .proto file?",
    "generate types from proto",
    [
      "generate#generating-contracts-from-proto-thrift-and-java",
      "generate#protobuf",
      "protobuf#from-a-proto-to-a-contract",
    ],
  ],
  ["How do I call a Java Dubbo service?", "java dubbo", ["dubbo#apache-dubbo", "dubbo#example", "generate#dubbo"]],
  [
    "How do I call a Thrift service?",
    "thrift client",
    ["thrift#serving-and-calling-thrift", "thrift#calling-a-python-or-java-thrift-server"],
  ],
  [
    "How do I test a service without a network?",
    "unit test mock",
    ["testing#unit-tests-with-jest-and-vitest", "testing#mocking"],
  ],
  ["How do I send headers with a call?", "send headers", ["calls#headers-and-trailers-metadata"]],
  [
    "How do I change an API without breaking old clients?",
    "versioning breaking changes",
    [
      "changing-contracts#changing-a-contract",
      "changing-contracts#compatible-changes",
      "changing-contracts#make-a-breaking-change",
      "changing-contracts#detect-breaking-changes",
    ],
  ],
  [
    "Can I send Date and BigInt?",
    "date bigint",
    ["json#dates-and-bigints-in-a-request", "json#typed-json", "schemas#types"],
  ],
  ["How do I call a service from the browser?", "browser client", ["browser#browsers", "browser#fetch-client"]],
  [
    "How do I use it with React Query?",
    "react query",
    ["react-query#react-query-tanstack-query", "react-query#queries"],
  ],
  ["Does it work with Next.js?", "nextjs", ["frameworks#nextjs"]],
  [
    "How do I fix a CORS error?",
    "cors error",
    ["http#cors-and-csrf", "troubleshooting#a-browser-reports-a-cors-error"],
  ],
  ["How do I upload a file?", "file upload", ["uploads#file-uploads-and-downloads"]],
  ["How do I cancel a request?", "cancel request", ["calls#cancellation"]],
  [
    "Does a WebSocket reconnect?",
    "websocket reconnect",
    ["websocket#websocket", "subscriptions#reconnect-and-resume-a-stream"],
  ],
  [
    "How do I use session cookies?",
    "cookies",
    ["frameworks#login-and-logout-set-a-cookie", "browser#authentication", "frameworks#sessions-and-middleware"],
  ],
  ["How do I mount it in Express?", "express", ["frameworks#express"]],
  ["How large is the browser bundle?", "bundle size", ["bundles#bundle-size", "bundles#web-pages"]],
  [
    "How do I move from tRPC?",
    "migrate from trpc",
    ["migrating-from-trpc#migrating-from-trpc", "migrating-from-trpc#port-a-router"],
  ],
  ["How do I turn on TLS?", "tls certificate", ["tls#tls-and-mtls"]],
  [
    "How do I add a health check?",
    "health check",
    ["deploying#add-health-checks", "shutdown-and-health#health-checks-readiness-and-liveness-probes"],
  ],
  [
    "How do I stop without dropping calls?",
    "graceful shutdown",
    ["deploying#graceful-shutdown", "shutdown-and-health#graceful-shutdown"],
  ],
  [
    "How do I deploy on Kubernetes?",
    "deploy kubernetes",
    ["kubernetes#deploy-on-kubernetes", "kubernetes#deploy-the-servers"],
  ],
  ["How do I get Prometheus metrics?", "prometheus metrics", ["telemetry#prometheus-metrics"]],
  ["How do I trace calls?", "opentelemetry tracing", ["telemetry#distributed-tracing-with-opentelemetry"]],
  ["How do I log requests?", "logging", ["logging#access-log"]],
  ["How do I limit request rates?", "rate limit", ["middleware#rate-limiting"]],
  ["How do I discover services with Consul?", "consul service discovery", ["registries#service-discovery-with-consul"]],
  ["How do I choose how calls are balanced?", "load balancing", ["balancing#load-balancing", "balancing#policies"]],
  ["How do I raise the message size limit?", "max message size", ["limits#maximum-message-size"]],
  ["How do I run it behind nginx?", "nginx reverse proxy", ["proxies#nginx", "proxies#http11-load-balancer"]],
];
