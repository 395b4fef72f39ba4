import { isDeepStrictEqual } from 'node:util';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { findStoreModel } from '../../../workloads/testing/objects.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import type { Completion, Invocation } from '../../contracts/client.ts';
import type {
  Answer,
  ConsistencyPromise,
  Target,
  TargetDefinition,
} from '../../contracts/target.ts';
import { OPTIONAL_STEPS } from '../../contracts/transaction-steps.ts';
import { isReadOnly } from '../../harness/testing/fake-data.ts';
import {
  FAKE_ELECTION_NS,
  type FakeStore,
  nodeIdFromUrl,
} from '../../harness/testing/fake-store.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { GivenOptions } from '../../lib/options/values.ts';
import { adaptTargetDefinition } from '../../targets/file/load.ts';
import type { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { findRunPrefix } from '../../targets/key-prefix.ts';
import { describeForClients } from '../../targets/renamed-functions.ts';
import { performOptionalSteps } from './optional-steps.ts';
import type { Setup } from './setups.ts';

export const TARGET_NAME = 'generated';
const WEAK_READ_MODE = 'weak';
const NOTE = 'the store documents this';

export function countNodes({ topology }: Setup): number {
  return topology === 'single' ? 1 : 3;
}

function describeTarget(setup: Setup) {
  const { workload, topology, declaration } = setup;
  const { functions, model } = describeForClients(workload);
  const always = {
    models: [model],
    steps: OPTIONAL_STEPS,
    leases: { toleranceNs: 100 * MILLISECOND },
  };
  const strict = { ...always, consistency: 'linearizable' } as const;
  const promise = { ...always, ...statePromise(setup) };
  const byMode: Readonly<Record<string, ConsistencyPromise>> =
    declaration === 'read-mode' ? { strict, [WEAK_READ_MODE]: promise } : { default: promise };
  const members = {
    name: TARGET_NAME,
    functions: setup.canDelete ? [...functions, 'delete'] : functions,
    nodes: countNodes(setup),
    readModes: Object.keys(byMode),
    hasLeader: topology === 'consensus',
  };
  return { members, byMode };
}

/** The file serves only for planning, so nothing calls its functions `launch`, `probe` and `connect`. */
export function formatTargetFile(setup: Setup): string {
  const { members, byMode } = describeTarget(setup);
  return `export const target = {
    ...${JSON.stringify(members)},
    promises: ({ readMode }) => (${JSON.stringify(byMode)})[readMode],
    electionTimeoutNsMax: () => ${FAKE_ELECTION_NS},
    launch() {}, probe() {}, connect() {},
  };`;
}

/** Adapts the target file of the store, and adds the members that only a driver or a built-in target has. */
export function adaptTarget(setup: Setup, store: FakeStore, code: UserCodeBoundary): Target {
  const { inSessions = false, resource, model } = setup.workload;
  const { target } = adaptTargetDefinition(defineTarget(setup, store), code);
  // Gong sends the requests of a log only through its own client for Maelstrom nodes.
  const hasCustomClients = model !== 'kafka';
  return {
    ...target,
    hasCustomClients,
    hasSessions: inSessions,
    ...(resource && { resources: [resource] }),
  };
}

/** Returns what a user would write into the target file of the store. */
function defineTarget(setup: Setup, store: FakeStore): TargetDefinition {
  const [{ topology, isTerse }, { members, byMode }] = [setup, describeTarget(setup)];
  const [primary] = store.nodes;
  const written = new Set<string | undefined>();
  return {
    ...members,
    promises: ({ readMode }) => defined(byMode[readMode], 'unknown read mode'),
    electionTimeoutNsMax: () => FAKE_ELECTION_NS,
    async probe(url) {
      const node = nodeIdFromUrl(url);
      const status = store.status(node);
      if (status === undefined || topology === 'consensus') return status;
      if (topology !== 'replicas') return {};
      return node === primary ? { role: 'leader' } : { role: 'follower', isReadOnly: true };
    },
    connect(url, options) {
      const node = nodeIdFromUrl(url);
      const client = store.client(node, findStoreModel(options));
      return {
        async invoke(invocation, deadlineNs) {
          const rejection = rejectAbsentKey(setup, invocation, written);
          if (rejection !== undefined) return rejection;
          const completion = await performOptionalSteps(invocation, (plain) =>
            topology === 'replicas' && node !== primary && !isReadOnly(plain)
              ? store.refuse('read-only')
              : client.invoke(withoutLogPrefix(plain), deadlineNs),
          );
          return toAnswer(invocation, completion, isTerse);
        },
        close: async () => client[Symbol.asyncDispose](),
      };
    },
  };
}

/** Like a client of an earlier release, which never had to compare an absent key. */
function rejectAbsentKey(
  { rejection }: Setup,
  { f, key, value }: Invocation,
  written: Set<string | undefined>,
): Answer | undefined {
  if (f === 'write') written.add(key);
  if (f !== 'cas' || (asArrayOrEmpty(value)[0] !== null && written.has(key))) return undefined;
  if (rejection === 'throw') throw new TypeError(`${key} has no version`);
  if (rejection === 'fail') return { type: 'fail', error: `${key} not found` };
  return rejection === 'decline' ? { type: 'ok', applied: false } : undefined;
}

/** A poll names its logs without the prefix of the run, which Maelstrom nodes never get. */
function withoutLogPrefix(invocation: Invocation): Invocation {
  const { f, key = '' } = invocation;
  return f === 'send' ? { ...invocation, key: key.slice(findRunPrefix(key)?.length) } : invocation;
}

function toAnswer({ f, value: sent }: Invocation, completion: Completion, isTerse: boolean) {
  if (completion.type !== 'ok') return { type: completion.type, error: completion.error };
  const { type, value, applied } = completion;
  const isEcho =
    sent !== null &&
    isDeepStrictEqual(value, sent) &&
    !['txn', 'incr', 'send', 'acquire'].includes(f);
  const hasDefault = isEcho || applied === false;
  return {
    type,
    ...(applied !== undefined && { applied }),
    ...(!(isTerse && hasDefault) && { value }),
  };
}

/** `--isolation` applies only to the workloads that have levels. */
function lowersIsolation({ declaration, workload }: Setup): boolean {
  return declaration === 'flags' && needsOf(workload).hasLevels === true;
}

function statePromise(setup: Setup): ConsistencyPromise {
  const { promise, declaration } = setup;
  const level = promise.isolation !== undefined &&
    !lowersIsolation(setup) && { isolation: promise.isolation };
  const all =
    declaration === 'flags' ? [] : promise.weaknesses.map((one) => ({ ...one, note: NOTE }));
  const [first, ...others] = all;
  return first === undefined || declaration === 'weaknesses'
    ? { consistency: 'linearizable', weaknesses: all, ...level }
    : { consistency: 'weaker', ...first, weaknesses: others, ...level };
}

/**
 * Returns the options that make Gong honour the promise.
 *
 * @param saveExpectations - writes the file of `--expect`, and returns its path
 */
export function declarePromise(
  setup: Setup,
  saveExpectations: (entries: unknown) => string,
): GivenOptions {
  const { promise, declaration } = setup;
  const { isolation, weaknesses } = promise;
  if (declaration !== 'flags')
    return {
      allowDocumented: true,
      ...(declaration === 'read-mode' && { readMode: WEAK_READ_MODE }),
    };
  const entries = weaknesses.map(({ allows, ...limits }) => ({
    target: TARGET_NAME,
    workload: '*',
    check: 'linearizable',
    kinds: allows,
    ...limits,
    reason: NOTE,
    expires: '2999-12-31',
  }));
  return {
    ...(entries.length > 0 && { expect: saveExpectations(entries) }),
    ...(isolation !== undefined &&
      (lowersIsolation(setup) ? { isolation } : { allowDocumented: true })),
  };
}
