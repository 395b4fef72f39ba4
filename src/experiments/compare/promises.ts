/** Finds what one variant promises less than another. No run without faults can show that. */
import { ALL_ISOLATION_LEVELS, includesIsolation } from '../../../checker/index.ts';
import type { AnomalyKind, Weakness } from '../../contracts/anomaly.ts';
import { formatDuration } from '../../lib/duration.ts';
import type { Manifest } from '../../results/manifest.ts';

/** An anomaly that a store's promise allows. */
interface AllowedAnomaly {
  readonly kind: AnomalyKind;
  /** The event that the anomaly needs, such as `a crash`; null if it needs none. */
  readonly after: string | null;
  /** For lost writes: how far before the event they may lie; null without a limit. */
  readonly windowNs: number | null;
}

export interface RunPromise {
  readonly allows: readonly AllowedAnomaly[];
  readonly isolation: string | null;
}

type Runs = readonly { readonly promise?: RunPromise | undefined }[];

const EVENTS: Readonly<Record<string, string>> = {
  restart: 'a restart',
  'may-restart-node': 'a restart',
  kill: 'a crash',
  'crashes-node': 'a crash',
  'may-crash-node': 'a crash',
  'crashes-cluster': 'a crash of all nodes',
  power: 'a power failure',
  'may-lose-unsynced-data': 'a power failure',
  pause: 'a pause',
  'may-pause-node': 'a pause',
  'leader-change': 'a leader change',
  eviction: 'an eviction',
};
/** Each event includes those that follow it. */
const NESTED_EVENTS = ['a restart', 'a crash', 'a power failure'];
/** These kinds are other views of a write that was lost. */
const SIGNS_OF_LOSS: ReadonlySet<AnomalyKind> = new Set([
  'dirty-read',
  'duplicate',
  'stale-or-lost',
]);

/** Returns undefined for an older run, which has not recorded its promise. */
export function readPromise(
  manifest: Pick<Manifest, 'documented' | 'isolation' | 'clientIsolation'> | undefined,
): RunPromise | undefined {
  return (
    manifest?.documented && {
      allows: manifest.documented.weaknesses.flatMap(listAllowedAnomalies),
      isolation: manifest.clientIsolation ?? manifest.isolation ?? null,
    }
  );
}

function listAllowedAnomalies(weakness: Weakness): readonly AllowedAnomaly[] {
  const { allows, faults, needs, needsOldLeader, windowNs = null } = weakness;
  const condition = needs ?? (needsOldLeader === true ? 'leader-change' : undefined);
  const events = (faults ?? (condition && [condition]))?.map(
    (name) => (Object.hasOwn(EVENTS, name) && EVENTS[name]) || `the fault ${name}`,
  );
  return allows
    .filter((kind) => !allows.includes('lost-write') || !SIGNS_OF_LOSS.has(kind))
    .flatMap((kind) =>
      (events ?? [null]).map((after) => ({
        kind,
        after,
        windowNs: kind === 'lost-write' ? windowNs : null,
      })),
    );
}

export function findPromise(runs: Runs = []): RunPromise | undefined {
  return runs.find(({ promise }) => promise !== undefined)?.promise;
}

/** Returns a clause for each point in which `own` promises less than `rival`. */
export function listWeakerPromises(
  own: RunPromise | undefined,
  rival: RunPromise | undefined,
): readonly string[] {
  if (own === undefined || rival === undefined) return [];
  const extra = own.allows.filter((one) => !rival.allows.some((other) => includes(other, one)));
  const [level, rivalLevel] = [own, rival].map(({ isolation }) =>
    ALL_ISOLATION_LEVELS.find((one) => one === isolation),
  );
  const isWeaker =
    level !== undefined && rivalLevel !== undefined && !includesIsolation(level, rivalLevel);
  return [
    ...new Set(extra.map(describeAllowedAnomaly)),
    ...(isWeaker ? [`the isolation level is ${level} instead of ${rivalLevel}`] : []),
  ];
}

function includes(wide: AllowedAnomaly, narrow: AllowedAnomaly): boolean {
  const [outer = -1, inner = -1] = [wide, narrow].map(({ after }) =>
    NESTED_EVENTS.indexOf(after ?? ''),
  );
  return (
    wide.kind === narrow.kind &&
    (wide.after === null || wide.after === narrow.after || (outer >= 0 && outer < inner)) &&
    (wide.windowNs ?? Infinity) >= (narrow.windowNs ?? Infinity)
  );
}

function describeAllowedAnomaly({ kind, after, windowNs }: AllowedAnomaly): string {
  if (kind === 'lost-write') {
    const writes = windowNs
      ? `the last ${formatDuration(windowNs).replace(/\.0+ /, ' ')} of writes`
      : 'acknowledged writes';
    return `${after ?? 'the store'} may lose ${writes}`;
  }
  const condition = after === null ? '' : ` after ${after}`;
  return `${kind === 'stale-read' ? 'reads may be stale' : `the anomaly ${kind} is allowed`}${condition}`;
}

/**
 * Returns `Weaker promise of B: a crash may lose acknowledged writes.` for each variant that promises
 * less than some other one. Variants with the same clauses share a sentence.
 *
 * @param stated - the name of a variant whose price has said this already
 */
export function describePromiseDifferences(
  variants: readonly { readonly name: string; readonly promise?: RunPromise | undefined }[],
  stated?: string,
): readonly string[] {
  const byClauses = Map.groupBy(
    variants.filter(({ name }) => name !== stated),
    ({ promise }) =>
      [...new Set(variants.flatMap((rival) => listWeakerPromises(promise, rival.promise)))].join(
        ', ',
      ),
  );
  byClauses.delete('');
  return Array.from(
    byClauses,
    ([clauses, alike]) =>
      `Weaker promise of ${alike.map(({ name }) => name).join(' and ')}: ${clauses}.`,
  );
}
