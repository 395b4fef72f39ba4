import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type {
  ReadOrWriteEffect,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { limitOperations } from './generator/base.ts';
import { mixReadsAndChanges } from './generator/mix.ts';
import { makeIndependentKeyGenerator, READ_SHARE_SETTING } from './keys.ts';
import { settingValue } from './settings.ts';

export const TXNS_PER_GROUP_SETTING: WorkloadSetting = {
  name: 'groupOps',
  what: 'the maximum number of transactions per key group before a new group replaces it',
  fallback: 100,
  min: 1,
  max: 100_000,
  isWhole: true,
};

/** The check of a group searches the orders of its transactions, about half of which are reads. */
const UNRESOLVED_TXNS_MAX = 20;

/** One micro-operation of a transaction, such as `["write","a",5]`. */
export type MicroOp = readonly [kind: string, letter: string, value: Json];

export const readMicroOp = (letter: string): MicroOp => ['read', letter, null];

/** @param key - the name of the key group, whose keys the micro-operations name by letter */
function txnInvocation(key: string, parts: readonly MicroOp[]): Invocation {
  return { f: 'txn', key, value: parts };
}

export function microOpsOf(value: Json): readonly MicroOp[] {
  return Array.isArray(value) ? (value as readonly MicroOp[]) : [];
}

/** Returns the letters that name the keys of a group. */
function groupKeyNames(count: number): readonly string[] {
  return Array.from({ length: count }, (_, i) => String.fromCodePoint(97 + i));
}

/** Draws the mutating transactions on one key group, based on its last known values. */
export interface KeyGroupTxnGenerator {
  draw(): readonly MicroOp[];
  /** Called with the result of each applied transaction. */
  recordResult(parts: readonly MicroOp[]): void;
}

interface KeyGroupWorkloadSpec extends Pick<
  Workload,
  'name' | 'about' | 'finds' | 'check' | 'needsListedModel' | 'settings' | 'markerWrite'
> {
  /** The setting for the number of keys per group. */
  readonly size: WorkloadSetting;
  /** Returns the value by which an effect identifies a write. */
  readonly effectValue: (letter: string, value: Json) => Json;
  readonly createGroup: (
    letters: readonly string[],
    options: WorkloadOptions,
    random: SeededRandomGenerator,
  ) => KeyGroupTxnGenerator;
}

/** Creates a workload of transactions on independent key groups. A read covers a whole group. */
export function makeKeyGroupWorkload(pattern: KeyGroupWorkloadSpec): Workload {
  const { size, effectValue, createGroup, ...named } = pattern;
  return {
    ...named,
    model: 'txn-kv',
    writesSeveralKeys: true,
    functions: ['txn'],
    mutations: ['txn'],
    effects({ value }, ok) {
      if (ok.applied === false) return [];
      return microOpsOf(ok.value ?? value).flatMap(
        ([kind, letter, one]): readonly ReadOrWriteEffect[] => {
          if (one === null || kind === 'if') return [];
          return [{ type: kind === 'read' ? 'read' : 'wrote', value: effectValue(letter, one) }];
        },
      );
    },
    finalReadsFor(key, options) {
      const count = options === undefined ? size.fallback : settingValue(options, size);
      return [txnInvocation(key, groupKeyNames(count).map(readMicroOp))];
    },
    generator(options, random) {
      const letters = groupKeyNames(settingValue(options, size));
      const readAll = (key: string): Invocation => txnInvocation(key, letters.map(readMicroOp));
      return makeIndependentKeyGenerator(options, random, {
        source: (key) => {
          const group = createGroup(letters, options, random);
          const change = (): Invocation => txnInvocation(key, group.draw());
          const all = mixReadsAndChanges(
            settingValue(options, READ_SHARE_SETTING),
            () => readAll(key),
            change,
            random,
          );
          return {
            ...limitOperations(settingValue(options, TXNS_PER_GROUP_SETTING), all),
            onCompletion(_, invocation, completion) {
              if (invocation.key !== key || completion.type !== 'ok') return;
              if (completion.applied !== false) group.recordResult(microOpsOf(completion.value));
            },
          };
        },
        finalReadsFor: (key) => [readAll(key)],
        unresolvedMax: UNRESOLVED_TXNS_MAX,
      });
    },
  };
}
