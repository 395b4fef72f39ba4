// An in-process store with planted defects. The read mode selects the defect.
import type { Answer, Invocation, TargetDefinition } from '../../targets/kit.ts';

type StoredValue = Invocation['value'];

const LATENCY_MS = 5;
const WAIT_FOR_WRITE_MS_MAX = 500;
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const data = new Map<string, StoredValue>();

/** A defective response, or undefined for the correct one. */
type ResponseOverride = Answer | undefined | Promise<Answer | undefined>;

const STORE_DEFECTS: Readonly<Record<string, (operation: Invocation) => ResponseOverride>> = {
  /** The store is correct; the scenario supplies a workload that proves little. */
  sound: () => undefined,
  'no-cas': ({ f }) => (f === 'cas' ? { type: 'fail', error: 'not today' } : undefined),
  /**
   * A CAS that would succeed waits until the value has changed. The history stays linearizable but
   * proves little.
   */
  'refuses-cas': async ({ f, key = '', value }) => {
    if (f !== 'cas') return undefined;
    const [from] = Array.isArray(value) ? value : [];
    for (let waitedMs = 0; data.get(key) === from; waitedMs += LATENCY_MS) {
      if (waitedMs > WAIT_FOR_WRITE_MS_MAX) return { type: 'fail', error: 'nobody writes' };
      await sleep(LATENCY_MS);
    }
    return undefined;
  },
};

function applyInvocation({ f, key = '', value }: Invocation): Answer {
  const current = data.get(key) ?? null;
  if (f === 'read') return { type: 'ok', value: current };
  if (f === 'write') {
    data.set(key, value);
    return { type: 'ok', value };
  }
  const [from, to] = Array.isArray(value) ? value : [];
  if (from !== current || to === undefined) return { type: 'ok', applied: false };
  data.set(key, to);
  return { type: 'ok', applied: true };
}

export const target: TargetDefinition = {
  functions: ['read', 'write', 'cas'],
  readModes: Object.keys(STORE_DEFECTS),
  promises: () => ({ consistency: 'linearizable' }),
  probe: async () => ({}),
  connect: (_url, { readMode }) => ({
    async invoke(operation) {
      await sleep(LATENCY_MS);
      const defective = STORE_DEFECTS[readMode]?.(operation);
      // Without an `await`, the operation is atomic.
      return (
        (defective instanceof Promise ? await defective : defective) ?? applyInvocation(operation)
      );
    },
  }),
};
