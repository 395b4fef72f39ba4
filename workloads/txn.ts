import type { Json } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type {
  Effect,
  OperationSource,
  Workload,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { each, limit } from './generator/base.ts';
import { mix } from './generator/mix.ts';
import type { Random } from '../src/lib/prng.ts';
import { KEYS, keyedGenerator, READ_SHARE } from './keys.ts';
import { ValueGenerator } from './register-keys.ts';
import { settingOf } from './settings.ts';
import {
  GROUP_OPS,
  lettersOf,
  type MicroOp,
  microOpsOf,
  READ,
  transaction,
} from './transactions.ts';

const GROUP_KEYS: WorkloadSetting = {
  name: 'groupKeys',
  what: 'the number of keys per group that transactions share',
  fallback: 3,
  min: 2,
  max: 26,
  isWhole: true,
};

/** The fraction of mutating transactions that are conditional on a comparison. */
const CONDITIONAL_SHARE = 0.5;
/** The fraction of single-key changes that are deletes. The others are writes. */
const DELETE_SHARE = 0.1;

/**
 * Multi-key transactions. Any two transactions in a key group may conflict, so the entire group is
 * one object of the history. Operations carry the group's name as their key, and letters name the
 * keys inside. Groups are independent, like single keys in other workloads.
 */
export const txn: Workload = {
  name: 'txn',
  about: 'transactions that compare, read and write several keys at once',
  finds: 'partial, lost or duplicated transactions, comparisons against stale state',
  model: 'txn-kv',
  functions: ['txn'],
  mutations: ['txn'],
  settings: [READ_SHARE, KEYS, GROUP_KEYS, GROUP_OPS],
  effects({ value }, ok) {
    if (ok.applied === false) return [];
    return microOpsOf(ok.value ?? value).flatMap(([kind, , written]): readonly Effect[] => {
      if (written === null || kind === 'if') return [];
      return [{ type: kind === 'read' ? 'read' : 'wrote', value: written }];
    });
  },
  finalReadsFor: (key) => [transaction(key, lettersOf(GROUP_KEYS.fallback).map(READ))],
  generator(options, random) {
    const letters = lettersOf(settingOf(options, GROUP_KEYS));
    const readAll = (key: string): Invocation => transaction(key, letters.map(READ));
    return keyedGenerator({
      keys: settingOf(options, KEYS),
      options,
      random,
      source: (key) => {
        const readShare = settingOf(options, READ_SHARE);
        const group = new KeyGroup(letters, options, random);
        const changes = each(() => transaction(key, group.draw()));
        const all = mix(
          [
            { weight: readShare, source: each(() => readAll(key)) },
            { weight: 1 - readShare, source: changes },
          ],
          random,
        );
        return trackCompletions(key, limit(settingOf(options, GROUP_OPS), all), group);
      },
      lookAt: (key) => [readAll(key)],
    });
  },
};

function trackCompletions(key: string, source: OperationSource, group: KeyGroup): OperationSource {
  return {
    ...source,
    completed(_, invocation, completion) {
      if (invocation.key !== key || completion.type !== 'ok') return;
      if (completion.applied !== false) group.observe(microOpsOf(completion.value));
    },
  };
}

/** Draws the transactions on one key group, based on its last known values. */
class KeyGroup {
  readonly #letters: readonly string[];
  readonly #random: Random;
  readonly #values: ValueGenerator;
  /** The latest known value of each key. */
  readonly #latest = new Map<string, Json>();

  constructor(letters: readonly string[], options: WorkloadOptions, random: Random) {
    this.#letters = letters;
    this.#random = random;
    this.#values = new ValueGenerator(options, random);
  }

  observe(parts: readonly MicroOp[]): void {
    for (const [kind, letter, value] of parts) {
      if (kind !== 'if') this.#latest.set(letter, value);
    }
  }

  /** Draws a transaction that changes two or three keys, and reads one. */
  draw(): readonly MicroOp[] {
    const random = this.#random;
    const letters = random.shuffle(this.#letters);
    const isConditional = random.float() < CONDITIONAL_SHARE;
    const changed = letters.slice(0, random.integer(2, Math.min(3, letters.length)));
    const compared = isConditional ? letters.slice(0, random.integer(1, 2)) : [];
    return [
      ...compared.map((letter): MicroOp => ['if', letter, this.#latest.get(letter) ?? null]),
      READ(random.pick(letters)),
      ...changed.map((letter): MicroOp => {
        if (random.float() < DELETE_SHARE) return ['delete', letter, null];
        return ['write', letter, this.#values.draw()];
      }),
    ];
  }
}
