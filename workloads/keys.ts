import type { Invocation } from '../src/contracts/client.ts';
import type {
  Generator,
  OperationSource,
  WorkloadOptions,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { RotatingKeyOperationSource } from './generator/key-rotation.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { settingValue } from './settings.ts';

/** The number of keys that are read at the end, unless more are active. */
const FINAL_READ_KEY_COUNT = 32;
const UNRESOLVED_OPERATIONS_MAX = 64;

export const READ_SHARE_SETTING: WorkloadSetting = {
  name: 'readShare',
  what: 'the fraction of operations that are reads',
  fallback: 0.5,
  min: 0.05,
  max: 0.95,
};

export const KEY_COUNT_SETTING: WorkloadSetting = {
  name: 'keys',
  what: 'the number of keys that are active at a time',
  fallback: 8,
  min: 1,
  max: 256,
  isWhole: true,
};

export { LARGE_VALUE_SETTINGS } from '../src/contracts/workload.ts';

/** The options of a workload on independent objects, each of which is one key. */
export interface KeyedWorkloadOptions {
  /** The number of objects that are active at a time. The default is the `keys` setting. */
  readonly keys?: number;
  /** Creates the operations of one object. Each must carry the object's key. */
  readonly source: (key: string) => OperationSource;
  /** Returns the final operations on an object, which are sent to every node at the end. */
  readonly finalReadsFor: (key: string) => readonly Invocation[];
  /** The number of recent objects that get final operations. Active objects always do. */
  readonly finalKeys?: number;
  /** See `KeyRotationOptions.burstSize`. */
  readonly burstSize?: number;
  /** See `KeyRotationOptions.unresolvedMax`. The default suits models with a fast check. */
  readonly unresolvedMax?: number;
  /** See `KeyRotationOptions.keyOpsUnderFault`. */
  readonly keyOpsUnderFault?: number;
  /** Called for each key that will not be used again. */
  readonly finished?: (key: string) => void;
}

/**
 * Generates operations on independent objects, a few of which are active at a time.
 *
 * Active key i has weight 1/(i+1)². The unequal weights give both kinds of history that expose
 * violations: hot keys, which all clients use at once, and cold keys, which live for seconds and so
 * span a fault.
 */
export function makeIndependentKeyGenerator(
  options: WorkloadOptions,
  random: SeededRandomGenerator,
  keyed: KeyedWorkloadOptions,
): Generator {
  const { source, finalReadsFor, finalKeys = FINAL_READ_KEY_COUNT, finished } = keyed;
  const keys = keyed.keys ?? settingValue(options, KEY_COUNT_SETTING);
  const rotation = new RotatingKeyOperationSource(
    {
      weights: Array.from({ length: keys }, (_, i) => 1 / (i + 1) ** 2),
      keyOps: options.keyOps,
      lastKeysMax: Math.max(finalKeys, keys),
      source,
      unresolvedMax: keyed.unresolvedMax ?? UNRESOLVED_OPERATIONS_MAX,
      burstSize: keyed.burstSize,
      keyOpsUnderFault: keyed.keyOpsUnderFault,
    },
    random,
  );
  return {
    next: (request) => rotation.next(request),
    onCompletion: (process, invocation, completion) =>
      rotation.onCompletion(process, invocation, completion),
    finalReads: () => rotation.finalReadKeys().flatMap(finalReadsFor),
    takeFinishedKeys: () => {
      const taken = rotation.takeFinishedKeys();
      for (const key of taken) finished?.(key);
      return taken;
    },
  };
}
