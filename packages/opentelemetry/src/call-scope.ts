import { type Context as Scope, createContextKey, ROOT_CONTEXT, type Span, trace } from "@opentelemetry/api";
import { spanContextOf } from "./traceparent.ts";

/**
 * A lightweight OpenTelemetry context that holds only the active span; the API's contexts copy a map and create three
 * closures per call. The remote span is parsed lazily from `traceparent`, since few handlers read it.
 */
export class CallScope implements Scope {
  /** The caller's W3C `traceparent` header. Set only if this context holds nothing but the remote span. */
  readonly traceparent: string | undefined;
  #span: Span | undefined;

  constructor(traceparent: string | undefined, span: Span | undefined) {
    this.traceparent = traceparent;
    this.#span = span;
  }

  getValue(key: symbol): unknown {
    return key === spanKey ? this.#useSpan() : undefined;
  }

  setValue(key: symbol, value: unknown): Scope {
    if (key === spanKey) return new CallScope(undefined, value as Span);
    const span = this.#useSpan();
    return (span === undefined ? ROOT_CONTEXT : trace.setSpan(ROOT_CONTEXT, span)).setValue(key, value);
  }

  deleteValue(key: symbol): Scope {
    return key === spanKey ? noScope : this;
  }

  #useSpan(): Span | undefined {
    if (this.#span === undefined && this.traceparent !== undefined) {
      this.#span = trace.wrapSpanContext(spanContextOf(this.traceparent));
    }
    return this.#span;
  }
}

/** The empty context, equivalent to `ROOT_CONTEXT`. */
export const noScope: Scope = new CallScope(undefined, undefined);

/** The context key under which the API stores the active span. All copies and versions of the API share it. */
const spanKey: symbol = createContextKey("OpenTelemetry Context Key SPAN");
