import { SECOND } from '../../lib/duration.ts';
import { type Observation, VISIBLE_DIFFERENCES_MIN } from './observation.ts';
import { type Setup, SLOW_LATENCY_NS } from './setups.ts';

/** A bug that a run may pass, because a correct store could produce the same history. */
export interface BlindSpot {
  readonly bug: string;
  /** The runs that can miss the bug. */
  readonly runs: string;
  /** The correct store with the same history. */
  readonly explanation: string;
  readonly covers: (setup: Setup, observation: Observation) => boolean;
}

const hasBug = ({ bug }: Setup, ...names: readonly string[]): boolean =>
  names.includes(bug?.name ?? '');

const allowsLag = ({ conduct }: Setup): boolean =>
  conduct.freedoms.some((one) => one.endsWith('-reads'));

const hasFlawedWrites = ({ conduct }: Setup): boolean =>
  conduct.freedoms.some((one) => one.endsWith('-writes'));

const overwritesValues = ({ workload }: Setup): boolean =>
  /register|kv|rw-transactions/.test(workload.model);

/** The time between two bursts; 0 for a workload without bursts or a run without a rate. */
const findPauseNs = ({ workload, options }: Setup): number =>
  ((workload.burstSize ?? 0) * SECOND) / Number.parseFloat(options.rate ?? 'Infinity');

/** The only exceptions to the oracle. `docs/reference/blind-spots.md` is generated from them. */
export const BLIND_SPOTS: readonly BlindSpot[] = [
  {
    bug: 'A compare-and-set that expects an absent key overwrites an existing one.',
    runs: 'The workloads with `cas` other than `register`, `sessions` and `kv`, and runs with declared flaws of writes.',
    explanation:
      'These workloads never expect an absent key that another client has created. A failed delete or a lost write may explain the absence.',
    covers: (setup) =>
      hasBug(setup, 'create-overwrites', 'create-race') &&
      (!['register', 'sessions', 'kv'].includes(setup.workload.name) || hasFlawedWrites(setup)),
  },
  {
    bug: 'Any bug that shows only after a crash, or in reads that may lag.',
    runs: 'Runs with kills and a declared [loss](excuses.md#losses).',
    explanation:
      'The affected writes may lie in a window, where a correct store can lose them. Run without faults too.',
    covers: (setup, { differences, differencesBeforeCrash }) =>
      setup.promise.weaknesses.some(({ faults }) => faults !== undefined) &&
      setup.options.nemesis?.includes('kill') === true &&
      setup.bug?.needsKills !== true &&
      differences > 0 &&
      (differencesBeforeCrash < VISIBLE_DIFFERENCES_MIN ||
        (allowsLag(setup) && hasBug(setup, 'lost-writes', 'racy-updates', 'torn-transactions'))),
  },
  {
    bug: 'Updates race, or a restart loses the data.',
    runs: 'The workloads `staleness` and `visibility`.',
    explanation:
      'Each key has one writer, whose next write can precede the first read after the restart. Every answer is then correct, or in `visibility` only stale.',
    covers: (setup, { differences }) =>
      ['staleness', 'visibility'].includes(setup.workload.name) &&
      (differences === 0 ||
        (setup.workload.name === 'visibility' &&
          allowsLag(setup) &&
          hasBug(setup, 'erases-everything'))),
  },
  {
    bug: 'A request that failed takes effect.',
    runs: 'The workload `unique-ids`.',
    explanation: 'A correct store may skip an id.',
    covers: (setup) => hasBug(setup, 'failed-writes') && setup.workload.model === 'unique-ids',
  },
  {
    bug: 'Updates are lost, repeated, or applied despite a failure.',
    runs: '`pn-counter`, and `g-counter` with faults or with another such flaw declared.',
    explanation:
      'A counter may lag, and errors that cancel out, or that equal some updates with unknown outcome, leave a correct final sum.',
    covers: (setup) =>
      setup.workload.check === 'eventual-counter' &&
      (setup.workload.hasDecrements === true ||
        setup.options.nemesis !== undefined ||
        hasFlawedWrites(setup)) &&
      (hasBug(setup, 'lost-writes', 'failed-writes', 'repeated-writes', 'racy-updates') ||
        (hasBug(setup, 'erases-everything') &&
          (hasFlawedWrites(setup) || setup.workload.hasDecrements === true))),
  },
  {
    bug: 'A restart loses the leases, or a failed request takes a lock.',
    runs: 'The workload `lease`.',
    explanation:
      'A store that promises only timing may restart its tokens after an outage, and refuse a lock before its first grant. Run `lock` too.',
    covers: (setup) =>
      hasBug(setup, 'erases-everything', 'failed-writes') &&
      setup.workload.check === 'lease-timing',
  },
  {
    bug: 'A crash loses more than the declared window.',
    runs: '`g-counter`, `pn-counter` and `kafka`.',
    explanation:
      'Losing other updates of the windows can give the same sum. A log may discard consumed messages.',
    covers: (setup) =>
      hasBug(setup, 'erases-everything') &&
      setup.conduct.windowNs > 0 &&
      ['eventual-counter', 'kafka'].includes(setup.workload.check ?? ''),
  },
  {
    bug: 'Reads lag briefly.',
    runs: 'Workloads that send bursts, at a low rate.',
    explanation: 'A read misses only the writes of its own burst, which it overlaps.',
    covers: (setup) =>
      hasBug(setup, 'stale-reads') && findPauseNs(setup) >= setup.conduct.lagNs / 2,
  },
  {
    bug: 'A read returns an empty result.',
    runs: 'Runs that allow stale reads.',
    explanation:
      'An empty result counts as an absent key, which a replica returns before it has received the first write.',
    covers: (setup) =>
      hasBug(setup, 'empty-values') &&
      allowsLag(setup) &&
      !['kv', 'put-delete'].includes(setup.workload.name),
  },
  {
    bug: 'A write is lost, in whole or in part, and later overwritten.',
    runs: 'Runs that allow stale reads, with workloads that overwrite values.',
    explanation:
      'Every read that missed the write may have been stale. Run `set` or `list-append` too.',
    covers: (setup) =>
      hasBug(setup, 'lost-writes', 'torn-transactions', 'erases-everything') &&
      allowsLag(setup) &&
      overwritesValues(setup),
  },
  {
    bug: 'A write is lost.',
    runs: 'Overwrites on a slow store, and deletes if `failed-write-visible` is declared.',
    explanation: 'A concurrent write or a failed delete may have replaced the value.',
    covers: (setup) =>
      hasBug(setup, 'lost-writes') &&
      ((overwritesValues(setup) && setup.conduct.latencyNs >= SLOW_LATENCY_NS) ||
        (setup.workload.functions.includes('delete') &&
          setup.conduct.freedoms.includes('failed-writes'))),
  },
  {
    bug: 'A request that failed takes effect.',
    runs: 'The workloads `counter` and `lock`, if `duplicate` is declared.',
    explanation: 'The repetition of an equal request has the same effect.',
    covers: (setup) =>
      hasBug(setup, 'failed-writes') &&
      ['counter', 'lock'].includes(setup.workload.name) &&
      setup.conduct.freedoms.includes('repeated-writes'),
  },
];
