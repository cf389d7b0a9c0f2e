import type { Balancer, Endpoint, EndpointPick, PickRequest } from "../contract.ts";
import { avalanche, Hasher } from "../numbers/hash.ts";
import { warnOfMisspeltOptions } from "../pool/options.ts";
import { type Pool, PoolCore, type PoolOptions } from "../pool/pool.ts";
import { PickCriteria, type Policy, type Selector } from "./selector.ts";
import { levels, type Backend } from "../pool/backend.ts";
import { type SlowStartSettings, type SlowStartOptions, slowStartSettings } from "./slow-start.ts";
import { assertSubset, defaultSubsetSize, type SubsetOptions, subsetOf } from "./subset.ts";
import { assertZone, type ZoneOptions, zoneShares } from "./zone.ts";

const twoTo32 = 0x1_0000_0000;

/** Names of the options that configure an endpoint pool. They must not be given together with a shared `pool`. */
const poolOptionNames = ["now", "random", "decayMs", "penaltyMs", "ejection", "panicThreshold"] as const;

/**
 * Options common to all policies. Each pick applies outlier ejection, zone-aware routing, subsetting and slow start, in
 * this order. The policy then chooses among the remaining endpoints.
 */
export interface BalancerOptions<E extends Endpoint = Endpoint> extends PoolOptions {
  /** Endpoint statistics shared with other balancers, from `createPool`. Pass pool options there. Default: private. */
  readonly pool?: Pool<E> | undefined;
  /** Prefers endpoints in the client's zone. Default: no preference. */
  readonly zone?: ZoneOptions | undefined;
  /** Restricts this client to a subset of the endpoints. Default: all. */
  readonly subset?: SubsetOptions | undefined;
  /** Ramps up traffic to endpoints added after the first update. Default: the full share at once. */
  readonly slowStart?: SlowStartOptions | undefined;
}

/** A {@link Balancer} with access to its pool, as returned by every policy. */
export interface PolicyBalancer<E extends Endpoint = Endpoint> extends Balancer<E> {
  /** The endpoints with their statistics. */
  readonly pool: Pool<E>;
}

/** A policy's cached backend selector, with the version of the endpoint list (`pool.membership`) it was built for. */
interface CachedSelector<E extends Endpoint> {
  readonly selector: Selector<E>;
  readonly membership: number;
}

/** The backends of one zone, or of all zones, with the selector that chooses among them. */
interface ZoneGroup<E extends Endpoint> {
  readonly selector: Selector<E>;
  /** Upper bound of this zone's range in a weighted random choice of zone: its cumulative traffic share × 2³². */
  readonly drawLimit: number;
}

/** The backends of one priority tier, grouped by availability zone. */
interface LevelView<E extends Endpoint> {
  readonly level: number;
  readonly groups: readonly ZoneGroup<E>[];
}

/** Creates the balancer of a policy. */
export function createBalancer<E extends Endpoint>(
  policy: Policy<E>,
  options: BalancerOptions<E> = {},
): PolicyBalancer<E> {
  return new PolicyBalancerCore(policy, poolFor(options), options);
}

class PolicyBalancerCore<E extends Endpoint> implements PolicyBalancer<E> {
  readonly pool: PoolCore<E>;
  readonly #policy: Required<Policy<E>>;
  readonly #zone: ZoneOptions | undefined;
  readonly #subsetSize: number;
  readonly #subsetSeed: number;
  readonly #slowStart: SlowStartSettings | undefined;
  /** Computes the hash of a call's `hashKey`. Created lazily, for the first call that has a key. */
  #hasher: Hasher | undefined = undefined;
  readonly #criteria: PickCriteria<E>;
  readonly #cachedSelectors = new Map<string, CachedSelector<E>>();
  #views: readonly LevelView<E>[] = [];
  /** The only usable backend, if there is exactly one. A pick then returns it without running the policy. */
  #onlyBackend: Backend<E> | undefined = undefined;
  /** The pool's change counter (`pool.version`) when the backends were last grouped by priority tier and zone. */
  #version = 0;
  /** Start time of the latest finished slow start (traffic ramp-up). Picks skip slow start until a newer one begins. */
  #lastWarmedUpStartMs: number = Number.NEGATIVE_INFINITY;

  constructor(policy: Policy<E>, pool: PoolCore<E>, { zone, subset, slowStart }: BalancerOptions<E>) {
    const { isSticky = false, needsTime = false, createSelector } = policy;
    if (zone !== undefined) assertZone(zone);
    if (subset !== undefined) assertSubset(subset);
    this.pool = pool;
    // The same shape for all policies keeps the property reads in `pick` monomorphic.
    this.#policy = { isSticky, needsTime, createSelector };
    this.#zone = zone;
    this.#subsetSize = subset === undefined ? Number.POSITIVE_INFINITY : (subset.size ?? defaultSubsetSize);
    this.#subsetSeed = subset === undefined ? 0 : (subset.seed ?? pool.rng.int32() >>> 0);
    this.#slowStart = slowStart === undefined ? undefined : slowStartSettings(slowStart);
    this.#criteria = new PickCriteria(pool);
    this.#criteria.isSticky = isSticky;
  }

  /** A getter, so that a custom balancer that spreads this object does not copy it. */
  get countsStreams(): boolean {
    return true;
  }

  update(endpoints: readonly E[]): void {
    this.pool.update(endpoints);
    this.#updateViews();
  }

  pick(request?: PickRequest<E>): EndpointPick<E> | undefined {
    const { pool } = this;
    if (this.#isWarming() || this.#policy.needsTime || pool.dueAtMs !== Number.POSITIVE_INFINITY) {
      pool.tick(request?.nowMs);
    }
    if (this.#version !== pool.version) this.#updateViews();
    const backend =
      request?.exclude === undefined && this.#onlyBackend !== undefined ? this.#onlyBackend : this.#select(request);
    backend?.begin(request?.isStream === true);
    return backend;
  }

  /** Whether an endpoint may be in slow start. A tick of the pool can begin one, by ending an ejection. */
  #isWarming(): boolean {
    return this.#slowStart !== undefined && this.pool.lastStartMs > this.#lastWarmedUpStartMs;
  }

  #select(request: PickRequest<E> | undefined): Backend<E> | undefined {
    const isWarming = this.#isWarming();
    const criteria = this.#criteria;
    const exclude = request?.exclude;
    criteria.exclude = exclude;
    criteria.isStream = request?.isStream === true;
    criteria.admitsAll = exclude === undefined;
    if (isWarming) this.#applySlowStart(criteria);
    if (this.#policy.isSticky) this.#setKey(criteria, request?.hashKey);
    const backend = this.#selectByLevel(criteria);
    // Release the caller's closure for garbage collection.
    if (exclude !== undefined) criteria.exclude = undefined;
    if (isWarming) criteria.slowStart = undefined;
    return backend;
  }

  #selectByLevel(criteria: PickCriteria<E>): Backend<E> | undefined {
    const views = this.#views;
    for (let index = 0; index < views.length; index += 1) {
      const view = views[index];
      if (view === undefined) break;
      criteria.level = view.level;
      const backend = this.#selectFromZones(view.groups, criteria);
      if (backend !== undefined) return backend;
      // Slow start may have skipped every candidate, so try again without it.
      if (criteria.slowStart === undefined) continue;
      const { slowStart } = criteria;
      criteria.slowStart = undefined;
      const warming = this.#selectFromZones(view.groups, criteria);
      if (warming !== undefined) return warming;
      criteria.slowStart = slowStart;
    }
    return undefined;
  }

  #selectFromZones(groups: readonly ZoneGroup<E>[], criteria: PickCriteria<E>): Backend<E> | undefined {
    if (groups.length === 1) return groups[0]?.selector.select(criteria);
    const draw = this.#policy.isSticky
      ? avalanche(criteria.keyHigh ^ criteria.keyLow) >>> 0
      : criteria.rng.int32() >>> 0;
    let chosen = 0;
    while (chosen < groups.length - 1 && draw >= (groups[chosen] as ZoneGroup<E>).drawLimit) chosen += 1;
    const backend = groups[chosen]?.selector.select(criteria);
    if (backend !== undefined) return backend;
    for (let index = 0; index < groups.length; index += 1) {
      const other = index === chosen ? undefined : groups[index]?.selector.select(criteria);
      if (other !== undefined) return other;
    }
    return undefined;
  }

  #setKey(criteria: PickCriteria<E>, hashKey: string | undefined): void {
    if (hashKey === undefined) {
      criteria.keyHigh = criteria.rng.int32();
      criteria.keyLow = criteria.rng.int32();
      return;
    }
    const hasher = (this.#hasher ??= new Hasher());
    hasher.hash(hashKey);
    criteria.keyHigh = hasher.high;
    criteria.keyLow = hasher.low;
  }

  #applySlowStart(criteria: PickCriteria<E>): void {
    const { lastStartMs } = this.pool;
    if (this.#slowStart !== undefined && this.pool.nowMs - lastStartMs < this.#slowStart.windowMs) {
      criteria.slowStart = this.#slowStart;
      criteria.slowStartSkips = 0;
      criteria.admitsAll = false;
    } else {
      this.#lastWarmedUpStartMs = lastStartMs;
    }
  }

  #updateViews(): void {
    const { pool } = this;
    if (this.#version === pool.version) return;
    this.#version = pool.version;
    const usable = pool.backends.filter((backend) => backend.level !== levels.unusable);
    this.#onlyBackend = usable.length === 1 ? usable[0] : undefined;
    const present = [...Array(levels.unusable).keys()].filter((level) =>
      pool.backends.some((backend) => backend.level === level),
    );
    if (this.#policy.isSticky) {
      const best = pool.backends.filter((backend) => backend.level === present[0]);
      const groups = present.length === 0 ? [] : this.#groupByZone("", pool.backends, best);
      this.#views = present.map((level) => ({ level, groups }));
      return;
    }
    this.#views = present.map((level) => {
      const isOnlyLevel = pool.backends.every((backend) => backend.level === level);
      const backends = isOnlyLevel ? pool.backends : pool.backends.filter((backend) => backend.level === level);
      return { level, groups: this.#groupByZone(`${level} `, backends, backends) };
    });
  }

  /** Groups `backends` by zone, local zone first. The weights in `capacity` determine each zone's traffic share. */
  #groupByZone(name: string, backends: readonly Backend<E>[], capacity: readonly Backend<E>[]): ZoneGroup<E>[] {
    const zone = this.pool.isPanic ? undefined : this.#zone;
    if (zone === undefined) return [this.#createGroup(name, backends, 1, twoTo32)];
    const capacities = new Map<string, number>();
    for (const backend of capacity) capacities.set(backend.zone, (capacities.get(backend.zone) ?? 0) + backend.weight);
    const shares = zoneShares(capacities, zone);
    const zones = [...new Set(backends.map((backend) => backend.zone))].sort((a, b) =>
      a === zone.local ? -1 : b === zone.local ? 1 : a < b ? -1 : 1,
    );
    let drawLimit = 0;
    return zones.map((each) => {
      const share = shares.get(each) ?? 0;
      drawLimit += share * twoTo32;
      const inZone = backends.filter((backend) => backend.zone === each);
      return this.#createGroup(`${name}zone ${each}`, inZone, share, drawLimit);
    });
  }

  #createGroup(name: string, backends: readonly Backend<E>[], share: number, drawLimit: number): ZoneGroup<E> {
    const { membership } = this.pool;
    const cached = this.#cachedSelectors.get(name);
    const selector = cached?.selector ?? this.#policy.createSelector();
    if (!this.#policy.isSticky || cached?.membership !== membership) {
      const size = Math.max(1, Math.ceil(this.#subsetSize * share));
      selector.rebuild(backends.length > size ? subsetOf(backends, size, this.#subsetSeed) : backends);
      this.#cachedSelectors.set(name, { selector, membership });
    }
    selector.onLevelsChanged?.();
    return { selector, drawLimit };
  }
}

function poolFor<E extends Endpoint>(options: BalancerOptions<E>): PoolCore<E> {
  const { pool } = options;
  if (pool === undefined) return new PoolCore(options);
  if (!(pool instanceof PoolCore)) {
    throw new TypeError("Cannot create a balancer: option pool must be created by createPool()");
  }
  const extra = poolOptionNames.find((name) => options[name] !== undefined);
  if (extra !== undefined) {
    throw new TypeError(`Cannot create a balancer: ${extra} cannot be combined with pool; pass it to createPool()`);
  }
  warnOfMisspeltOptions(options);
  return pool;
}
