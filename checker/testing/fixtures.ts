import { writeJsonlLine } from '../format/json/jsonl.ts';
import type { HistoryEvent } from '../history/history.ts';
import { generateRegisterHistory, type GenerateOptions } from './generate.ts';
import { operationsToEvents, simulateCorruptedHistory, type SimulateOptions } from './simulate.ts';

/** A history that is stored under `testdata/`, with its expected verdict. */
export interface HistoryFixture {
  readonly file: string;
  readonly valid: boolean;
  readonly model: string;
  readonly events: () => readonly HistoryEvent[];
}

const small = { seed: 0, operations: 60, processes: 5, crashRate: 0.05 } as const;
const staleRead = { kind: 'stale-read', at: 0.6 } as const;
const lostWrite = { kind: 'lost-write', at: 0.5 } as const;

/** Register histories. Do not change the seeds: a lost write is observable only with some. */
const REGISTER_FIXTURES: readonly (readonly [
  GenerateOptions['model'],
  string,
  Partial<GenerateOptions>,
])[] = [
  ['register', 'valid', { seed: 1 }],
  ['register', 'stale-read', { seed: 2, plant: staleRead }],
  ['cas-register', 'valid', { seed: 3, values: 4, isCasObserved: true }],
  ['cas-register', 'stale-read', { seed: 4, isCasObserved: true, plant: staleRead }],
  ['cas-register', 'lost-write', { seed: 5, isCasObserved: true, plant: lostWrite }],
  ['kv', 'valid', { seed: 6, keys: 3, hasAppends: true }],
  ['kv', 'stale-read', { seed: 7, keys: 3, hasAppends: true, plant: staleRead }],
  ['kv', 'cas-stale-read', { seed: 8, keys: 2, isCasObserved: true, plant: staleRead }],
];

/** The other models, each with a seed for which two corrupted results are a violation. */
const NON_REGISTER_FIXTURES: readonly (readonly [string, number, Partial<SimulateOptions>])[] = [
  ['set', 1, {}],
  ['grow-counter', 2, {}],
  ['counter', 12, {}],
  ['queue', 4, {}],
  ['unordered-queue', 5, {}],
  ['stack', 6, {}],
  ['mutex', 7, { operations: 100 }],
  ['reentrant-mutex', 8, { operations: 100, crashRate: 0.02 }],
  ['fenced-lock', 9, { operations: 100, crashRate: 0.02 }],
  ['append-list', 10, {}],
  ['multi-register', 11, { values: 4 }],
  ['lease-lock', 13, { operations: 100, isCasObserved: true }],
  ['txn-kv', 14, { values: 4, isCasObserved: true }],
  ['lagging-register', 19, { isCasObserved: true }],
  ['etcd', 21, {}],
  ['unique-ids', 22, {}],
  ['bank', 23, {}],
  ['overdraft-bank', 24, {}],
  ['kubernetes', 25, {}],
  ['echo', 26, {}],
];

/** Small stored histories, with at least one valid and one invalid history per model. */
export const HISTORY_FIXTURES: readonly HistoryFixture[] = [
  ...REGISTER_FIXTURES.map(([model, suffix, options]) => ({
    file: `${model}-${suffix}`,
    valid: options.plant === undefined,
    model,
    events: () => generateRegisterHistory({ ...small, ...options, model }),
  })),
  ...NON_REGISTER_FIXTURES.flatMap(([model, seed, options]) =>
    [0, 2].map((changes) => {
      const all = { operations: 45, processes: 4, crashRate: 0.05, ...options };
      return {
        file: `${model}-${changes === 0 ? 'valid' : 'changed'}`,
        valid: changes === 0,
        model,
        events: () =>
          operationsToEvents(simulateCorruptedHistory({ ...all, seed, model, changes })),
      };
    }),
  ),
];

/** Returns the contents of a fixture's file. `vitest run checker -u` regenerates the files. */
export function serializeFixture(fixture: HistoryFixture): string {
  return fixture.events().map(writeJsonlLine).join('');
}
