import type { Json, Model, Operation } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type { OperationContext } from '../src/contracts/custom-workload.ts';
import type { Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { defined } from '../src/lib/assert.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { invokeInstruction } from './generator/base.ts';
import { pickWeighted, sum } from './generator/weighted.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import type { ModelTraits } from './model-traits.ts';
import { settingValue } from './settings.ts';

export const WEIGHT_BOUNDS = { min: 0.01, max: 1000 } as const;
const SAMPLES_PER_FUNCTION = 12;
const SAMPLE_CLIENTS = 3;

/** A validated workload file. */
export interface CustomWorkloadSpec {
  /** The path of the file. */
  readonly name: string;
  readonly model: Model;
  readonly weights: ReadonlyMap<string, number>;
  readonly finalRead: string | undefined;
  readonly drawInput: (f: string, context: OperationContext) => Json;
}

/** Returns typical operations of every function. Their outcome is unknown, so they need no result. */
export function drawSampleOperations({
  weights,
  drawInput,
}: Pick<CustomWorkloadSpec, 'weights' | 'drawInput'>): readonly Operation[] {
  const random = makeRandom('samples');
  const times = { invoke: 0, return: Infinity, invokeTime: 0, returnTime: Infinity };
  const unknown = { output: null, outcome: 'info', applied: true, ...times } as const;
  const unplaced = { key: undefined, node: undefined, servedBy: undefined };
  return [...weights.keys()].flatMap((f) =>
    Array.from({ length: SAMPLES_PER_FUNCTION }, (_, id) => {
      const client = id % SAMPLE_CLIENTS;
      const input = drawInput(f, { random, client });
      return { id, process: client, f, input, ...unknown, ...unplaced };
    }),
  );
}

/** Builds a workload in which each key is an independent instance of the model. */
export function buildCustomWorkload(
  { name, model, weights, finalRead, drawInput }: CustomWorkloadSpec,
  { mutations, firstWrite, resultFunctions }: ModelTraits,
): Workload {
  const functions = [...weights.keys()];
  const weightSettings = Array.from(weights, ([f, fallback]): WorkloadSetting => ({
    name: `weight.${f}`,
    what: `the relative frequency of ${f}`,
    fallback,
    ...WEIGHT_BOUNDS,
  }));
  const drawForKey = (f: string, key: string, label: string): Invocation => {
    const context = { random: makeRandom(`${key}/${label}`), client: 0 };
    return { f, key, value: drawInput(f, context) };
  };
  const finalReadsFor = (key: string): readonly Invocation[] =>
    finalRead === undefined ? [] : [drawForKey(finalRead, key, 'final')];
  // Only a read that changes nothing can reveal a marker key again and again.
  const hasMarkers = firstWrite !== undefined && !mutations.has(finalRead ?? firstWrite);
  return {
    name,
    about: 'custom operations',
    finds: 'results that the model does not allow',
    model: model.name,
    functions,
    mutations: functions.filter((f) => mutations.has(f)),
    settings: [...weightSettings, KEY_COUNT_SETTING],
    finalReadsFor,
    ...(resultFunctions && { resultFunctions }),
    ...(finalRead === undefined && {
      omission: `${name} has no finalRead, so the final reads, the reserved readers and the audit are omitted`,
    }),
    ...(hasMarkers && {
      markerWrite: (key, version) => drawForKey(firstWrite, key, String(version)),
    }),
    generator(options, random) {
      const shares = weightSettings.map((one) => settingValue(options, one));
      const total = sum(shares);
      return makeIndependentKeyGenerator(options, random, {
        source: (key) => ({
          next({ client }) {
            const f = defined(functions[pickWeighted(shares, total, random)], 'no function');
            return invokeInstruction({ f, key, value: drawInput(f, { random, client }) });
          },
        }),
        finalReadsFor,
      });
    },
  };
}
