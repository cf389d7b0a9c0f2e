import type { Service } from "@pipit/core";
import { assertMethodNames, checkOptions } from "@pipit/core/internal";

/** Options of `server.handle`. */
export interface HandleOptions<Name extends string = string> {
  /** Overrides the contract's `compress` for replies. The client decides about requests. */
  readonly compress?: boolean | undefined;
  /**
   * Options of individual methods, keyed by method name. `compress` overrides that of the service. `subscription`
   * overrides that of the contract: use it for a generated contract, which cannot declare a subscription.
   */
  readonly methods?:
    | {
        readonly [N in Name]?:
          | { readonly compress?: boolean | undefined; readonly subscription?: boolean | undefined }
          | undefined;
      }
    | undefined;
  /**
   * Lets replies and declared errors have further properties, as database rows do. These are not sent. Both need
   * codecs. Another spelling of an absent field fails the call. Default false: a generated message rejects them.
   */
  readonly ignoreExtraFields?: boolean | undefined;
  /**
   * Once most unary calls of the service take longer than this many milliseconds, the server rejects enough calls to
   * answer the others in about that time. If the work itself takes longer, it rejects most calls. Default: no target.
   *
   * @remarks
   * - The target is no deadline. The first calls of a spike take longer, as do calls that succeed in a retry.
   * - No limit is set while most answers are fast, such as cache hits, or while no handler ends at all. So if cheap and
   *   costly methods share a service, the limit can be lifted during an overload.
   * - About three calls may always run, so many nearly idle servers on one pool gain nothing.
   * - With CPU-bound handlers, the target limits the wait for the event loop. This needs `overloadProtection`, which is
   *   on by default. Handlers that compute after I/O delay the reading of sockets, which the server cannot see, so
   *   their calls take up to twice the target.
   */
  readonly targetLatencyMs?: number | undefined;
}

/** Validates the options of `server.handle`. @throws TypeError for an unknown option or method */
export function checkHandleOptions(contract: Service, options: HandleOptions): void {
  checkOptions("server.handle", options, {
    compress: 1,
    methods: "object",
    ignoreExtraFields: "boolean",
    targetLatencyMs: 1,
  });
  const { methods = {} } = options;
  assertMethodNames(contract, methods);
  for (const ofMethod of Object.values(methods))
    checkOptions("server.handle", ofMethod ?? {}, { compress: 1, subscription: 1 });
}
