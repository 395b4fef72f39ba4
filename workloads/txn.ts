import type { Json } from '../checker/index.ts';
import type { Workload, WorkloadOptions, WorkloadSetting } from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { KEY_COUNT_SETTING, LARGE_VALUE_SETTINGS, READ_SHARE_SETTING } from './keys.ts';
import { ValueGenerator } from './register-keys.ts';
import {
  TXNS_PER_GROUP_SETTING,
  type KeyGroupTxnGenerator,
  makeKeyGroupWorkload,
  type MicroOp,
  readMicroOp,
} from './transactions.ts';

const KEYS_PER_GROUP_SETTING: WorkloadSetting = {
  name: 'groupKeys',
  what: 'the number of keys per group that transactions share',
  fallback: 3,
  min: 2,
  max: 26,
  isWhole: true,
};

/** The fraction of mutating transactions that are conditional on a comparison. */
const CONDITIONAL_TXN_FRACTION = 0.5;
/** The fraction of single-key changes that are deletes. The others are writes. */
const DELETE_FRACTION = 0.1;

/**
 * Multi-key transactions. Any two transactions in a key group may conflict, so the entire group is
 * one object of the history. Operations carry the group's name as their key, and letters name the
 * keys inside. Groups are independent, like single keys in other workloads.
 */
export const txn: Workload = makeKeyGroupWorkload({
  name: 'txn',
  about: 'transactions that compare, read and write several keys at once',
  finds: 'partial, lost or duplicated transactions, comparisons against stale state',
  check: 'key-groups',
  settings: [
    READ_SHARE_SETTING,
    KEY_COUNT_SETTING,
    KEYS_PER_GROUP_SETTING,
    TXNS_PER_GROUP_SETTING,
    ...LARGE_VALUE_SETTINGS,
  ],
  size: KEYS_PER_GROUP_SETTING,
  effectValue: (_letter, value) => value,
  markerWrite: (key, version) => ({
    f: 'txn',
    key,
    value: [
      ['write', 'a', 2 * version],
      ['write', 'b', 2 * version + 1],
    ],
  }),
  createGroup,
});

function createGroup(
  group: readonly string[],
  options: WorkloadOptions,
  random: SeededRandomGenerator,
): KeyGroupTxnGenerator {
  const values = new ValueGenerator(options, random);
  /** The latest known value of each key. */
  const latest = new Map<string, Json>();
  return {
    recordResult(parts) {
      for (const [kind, letter, value] of parts) {
        if (kind !== 'if') latest.set(letter, value);
      }
    },
    // A transaction changes two or three keys, and reads one.
    draw() {
      const letters = random.shuffle(group);
      const isConditional = random.float() < CONDITIONAL_TXN_FRACTION;
      const changed = letters.slice(0, random.integer(2, Math.min(3, letters.length)));
      const compared = isConditional ? letters.slice(0, random.integer(1, 2)) : [];
      return [
        ...compared.map((letter): MicroOp => ['if', letter, latest.get(letter) ?? null]),
        readMicroOp(random.pick(letters)),
        ...changed.map((letter): MicroOp => {
          if (random.float() < DELETE_FRACTION) return ['delete', letter, null];
          return ['write', letter, values.draw()];
        }),
      ];
    },
  };
}
