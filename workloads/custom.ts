import type { Json, Model, Operation } from '../checker/index.ts';
import type { Invocation } from '../src/contracts/client.ts';
import type { InvariantContext, OperationContext } from '../src/contracts/custom-workload.ts';
import type { Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { defined } from '../src/lib/assert.ts';
import { makeRandom } from '../src/lib/prng.ts';
import { invokeInstruction } from './generator/base.ts';
import { OperationChooser } from './generator/mix.ts';
import { KeyRecords } from './key-records.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import type { ModelTraits } from './model-traits.ts';
import { settingValue } from './settings.ts';

export const WEIGHT_BOUNDS = { min: 0.01, max: 1000 } as const;
const SAMPLES_PER_FUNCTION = 12;
const SAMPLE_CLIENTS = 3;

/** Under a custom model, each unknown outcome of a key can double the work of the checker. */
const CUSTOM_MODEL_UNRESOLVED_MAX = 8;
const KEY_OPS_FACTOR_UNDER_FAULT = 10;

/** A validated workload file. */
export interface CustomWorkloadSpec {
  /** The path of the file. */
  readonly name: string;
  /** Undefined if the file has only invariants. */
  readonly model: Model | undefined;
  /** The functions of the load. */
  readonly weights: ReadonlyMap<string, number>;
  readonly finalRead: string | undefined;
  readonly drawInput: (f: string, context: OperationContext) => Json;
  readonly invariants?: InvariantSpec | undefined;
}

interface InvariantSpec {
  /** See `WorkloadDefinition.finalRead`. */
  readonly withinNs: number | undefined;
  readonly waitNs?: number | undefined;
  /** Returns false while an invariant does not hold. */
  readonly isSettled: (context: InvariantContext) => boolean;
}

/** Returns typical operations of every function. Their outcome is unknown, so they need no result. */
export function drawSampleOperations({
  weights,
  finalRead,
  drawInput,
}: Pick<CustomWorkloadSpec, 'weights' | 'finalRead' | 'drawInput'>): readonly Operation[] {
  const random = makeRandom('samples');
  const times = { invoke: 0, return: Infinity, invokeTime: 0, returnTime: Infinity };
  const unknown = { output: null, outcome: 'info', applied: true, ...times } as const;
  const unplaced = { key: undefined, node: undefined, servedBy: undefined };
  return [...new Set([...weights.keys(), finalRead ?? []].flat())].flatMap((f) =>
    Array.from({ length: SAMPLES_PER_FUNCTION }, (_, id) => {
      const client = id % SAMPLE_CLIENTS;
      const input = drawInput(f, { random, client, operations: [] });
      return { id, process: client, f, input, ...unknown, ...unplaced };
    }),
  );
}

/** Builds a workload in which each key is an independent object. */
export function buildCustomWorkload(
  { name, model, weights, finalRead, drawInput, invariants }: CustomWorkloadSpec,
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
    const context = { random: makeRandom(`${key}/${label}`), client: 0, operations: [] };
    return { f, key, value: drawInput(f, context) };
  };
  const finalReadsFor = (key: string): readonly Invocation[] =>
    finalRead === undefined ? [] : [drawForKey(finalRead, key, 'final')];
  // Only a read that changes nothing can reveal a marker key again and again.
  const hasMarkers =
    invariants === undefined && firstWrite !== undefined && !mutations.has(finalRead ?? firstWrite);
  const readsEveryKey = invariants !== undefined && finalRead !== undefined;
  const unresolvedMax =
    model === undefined ? Infinity : model.name === name ? CUSTOM_MODEL_UNRESOLVED_MAX : undefined;
  return {
    name,
    about: 'custom operations',
    finds: 'results that the model or an invariant does not allow',
    model: model?.name ?? name,
    ...(invariants && { check: name, lacksModel: model === undefined }),
    ...(invariants?.withinNs !== undefined && {
      finalReadPatienceNs: invariants.withinNs,
      lateWorkWaitNs: invariants.waitNs ?? invariants.withinNs,
    }),
    ...(finalRead !== undefined && !weights.has(finalRead) && { finalFunction: finalRead }),
    functions,
    mutations: functions.filter((f) => mutations.has(f)),
    settings: [...weightSettings, KEY_COUNT_SETTING],
    finalReadsFor,
    ...(resultFunctions && { resultFunctions }),
    ...(finalRead === undefined && {
      omission: `${name} has no finalRead, so the final reads, the extra readers and the audit are omitted`,
    }),
    ...(hasMarkers && {
      markerWrite: (key, version) => drawForKey(firstWrite, key, String(version)),
    }),
    generator(options, random) {
      const shares = weightSettings.map((one) => settingValue(options, one));
      const isChange = functions.map((f) => mutations.has(f));
      const records = new KeyRecords();
      const keyed = makeIndependentKeyGenerator(options, random, {
        source(key) {
          const chooser = new OperationChooser(shares, isChange, random);
          return {
            next(request) {
              const f = defined(functions[chooser.choose(request.pair)], 'no function');
              const value = drawInput(f, {
                random,
                client: request.client,
                get operations() {
                  return records.list(key);
                },
              });
              const invocation = { f, key, value };
              records.recordStart(invocation, request);
              return invokeInstruction(invocation);
            },
          };
        },
        finalReadsFor,
        ...(unresolvedMax !== undefined && { unresolvedMax }),
        ...(model === undefined && {
          keyOpsUnderFault: KEY_OPS_FACTOR_UNDER_FAULT * options.keyOps,
        }),
        finished: (key) => readsEveryKey || records.forget(key),
      });
      const finalReads = (): readonly Invocation[] =>
        readsEveryKey ? records.keys.flatMap(finalReadsFor) : keyed.finalReads();
      return {
        ...keyed,
        onCompletion(process, invocation, completion, nowNs = 0) {
          records.recordEnd(invocation, completion, nowNs);
          keyed.onCompletion?.(process, invocation, completion);
        },
        finalReads,
        // The checker of the model must wait for the final read of each key.
        takeFinishedKeys: () => keyed.takeFinishedKeys().filter(() => !readsEveryKey),
        ...(invariants?.withinNs !== undefined && {
          createFinalReads: (isLate) =>
            records.readUntilSettled(finalReads(), invariants.isSettled, isLate),
        }),
      };
    },
  };
}
