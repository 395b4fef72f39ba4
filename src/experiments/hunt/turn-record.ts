import { mergeSiteMemories, NO_SITES, type SiteMemory } from './site-memory.ts';

/** `variants` holds all other turns, such as those of a scenario in one read mode. */
export const TURN_TOPICS = ['trials', 'scenarios', 'faults', 'workloads', 'variants'] as const;
export type TurnTopic = (typeof TURN_TOPICS)[number];

/** The turns of one kind of trial, scenario, kind of fault or workload. Times are in ISO 8601 format. */
export interface Turn {
  readonly count: number;
  readonly lastAt: string;
  /** The last turn in a passed or failed trial in which it reached its goal or showed its evidence. */
  readonly testedAt?: string | undefined;
}

/** The figures of a `StoreProfile` that a later hunt plans with until it has measured its own. */
export interface StoreMeasurements {
  readonly failoverNs?: number | undefined;
  readonly okPerSecond?: number | undefined;
  readonly startupNs?: number | undefined;
  readonly auditNs?: number | undefined;
  /** See `ScenarioContext.noiseMax`. */
  readonly noiseMax?: number | undefined;
}

/** Everything that a hunt needs to continue the work of earlier hunts. */
export interface TurnRecord extends Readonly<Record<TurnTopic, Readonly<Record<string, Turn>>>> {
  /** The search time of all hunts so far. */
  readonly searchNs: number;
  /** By how much each kind of trial and each addition to a trial is below its share. */
  readonly creditsNs: Readonly<Record<string, number>>;
  readonly sites: SiteMemory;
  readonly store: StoreMeasurements;
}

export const NO_TURNS: TurnRecord = {
  trials: {},
  scenarios: {},
  faults: {},
  workloads: {},
  variants: {},
  searchNs: 0,
  creditsNs: {},
  sites: NO_SITES,
  store: {},
};

const findLater = <Time extends string | undefined>(one: Time, other: Time): Time =>
  (one ?? '') >= (other ?? '') ? one : other;

/** Joins the records of hunts that continued the same record. Joining a record twice changes nothing. */
export function mergeTurnRecords(one: TurnRecord, other: TurnRecord): TurnRecord {
  const mergeTopic = (topic: TurnTopic): TurnRecord[TurnTopic] => {
    const turns = new Map(Object.entries(one[topic]));
    for (const [name, turn] of Object.entries(other[topic])) {
      const known = turns.get(name) ?? turn;
      turns.set(name, {
        count: Math.max(known.count, turn.count),
        lastAt: findLater(known.lastAt, turn.lastAt),
        testedAt: findLater(known.testedAt, turn.testedAt),
      });
    }
    return Object.fromEntries(turns);
  };
  const [shorter, longer] = one.searchNs < other.searchNs ? [one, other] : [other, one];
  return {
    ...longer,
    trials: mergeTopic('trials'),
    scenarios: mergeTopic('scenarios'),
    faults: mergeTopic('faults'),
    workloads: mergeTopic('workloads'),
    variants: mergeTopic('variants'),
    sites: mergeSiteMemories(one.sites, other.sites),
    store: { ...shorter.store, ...longer.store },
  };
}
