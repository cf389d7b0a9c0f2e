/** The interfaces of the table that have no use, by reason. */
export const unsweptInterfaces: Readonly<Record<string, readonly string[]>> = {
  "They are part of a schema, and so of the code": [
    "CborOptions",
    "EnumerationOptions",
    "MessageOptions",
    "OptionalOptions",
    "StructOptions",
    "UnionOptions",
  ],
  "They depend on what the calling code does with a buffer, and are read for each message": [
    "DecodeOptions",
    "EncodeOptions",
  ],
  "Only tests pass them": ["RunUntilOptions", "SimulatedNetworkOptions"],
};

const texts = ["3", "false", "true"];
const truthy = [Infinity, -1, ...texts];
const falsy = [Number.NaN, 0, "", false];
const primitives = [...truthy, ...falsy];

/** The values that the sweep judges wrong, and that stay as they are, by reason and option. */
export const exceptions: Readonly<Record<string, Readonly<Record<string, readonly unknown[]>>>> = {
  "The value applies literally, as a number or as a label": {
    "CallOptions.timeoutMs": [-1],
    "EjectionOptions.baseMs": [0],
    "NacosServerOptions.grpcPortOffset": [-1, false],
    "OpenApiOptions.title": [""],
    "OpenApiOptions.version": [""],
    "QueriesOptions.keyPrefix": [null, Infinity, -1, ...falsy],
    "ReportedWeightOptions.expiryMs": [0],
    "SubsetOptions.seed": [2 ** 31],
  },
  "The value turns the feature on, like true": {
    "BalancerOptions.slowStart": [Infinity, -1, "3", "true"],
    "PoolOptions.ejection": [Infinity, -1, "3", "true"],
    "WeightedRoundRobinOptions.reported": [Infinity, -1],
  },
  "The value turns the feature off: no proxy or TLS is used, or the call goes to one server": {
    "ClientOptions.proxy": [""],
    "ForkingOptions.forks": [0, false],
    "ZooKeeperServerOptions.tls": [false],
  },
  "The text is the name of a file or a host, which the error quotes": {
    "ClientOptions.proxy": ["false", "true"],
    "DubboOptions.proto": ["", ...texts],
    "GrpcOptions.proto": ["", ...texts],
    "HttpHandlerOptions.proto": ["", ...texts],
    "ThriftOptions.idl": ["", ...texts],
  },
  "The first use fails with an error that describes the value, without the option's exact name": {
    "FetchClientOptions.credentials": truthy,
    "GossipTiming.maxRecords": [0, false],
    "ServerListenOptions.path": [null, Number.NaN, "", false],
    "ZooKeeperServerOptions.ttlMs": [2 ** 31],
  },
  "It is no object, so the first use throws a TypeError, whose message does not name the option": {
    "CallOptions.context": primitives,
    "CallOptions.metadata": [null, ...primitives],
    "MethodOptions.errors": [null, ...texts],
    "ProtoJsonOptions.types": [null],
    "ResilienceOptions.ejection": [null],
    "ServiceOptions.methods": [null, ...texts],
  },
};
