/** Translates Gong's operations into the statements of the store's `/txn` endpoint. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Answer, HttpClient, type TargetDefinition } from 'gong/target';

type Client = Awaited<ReturnType<TargetDefinition['connect']>>;
type Invocation = Parameters<Client['invoke']>[0];
type Value = Invocation['value'];
type Step = readonly [f: string, key: Value, value: Value];

interface Result {
  /** `ok` if the transaction stays open. */
  readonly status: string;
  readonly txn: string;
  readonly value: Value;
}

/** The store's names for Gong's functions and steps, where they differ. */
const STATEMENT_NAMES: Readonly<Record<string, string>> = {
  r: 'read',
  get: 'read',
  w: 'write',
  put: 'write',
  incr: 'add',
  append: 'push',
};
const LIST_MODELS = new Set(['append-list', 'list-append', 'set']);

/** Like a SQL client, this one sends a request for each step. The last request also commits. */
export const connect: TargetDefinition['connect'] = (url, { model }) => {
  const http = new HttpClient(url);
  return {
    async invoke(invocation, deadlineNs) {
      const { f, key = '', value } = invocation;
      const steps: readonly Step[] = f === 'txn' ? (value as readonly Step[]) : [[f, key, value]];
      const endMs = performance.now() + deadlineNs / 1e6;
      const values: Value[] = [];
      let txn = '0';
      for (const [i, step] of steps.entries()) {
        const commit = i === steps.length - 1;
        if (step[0] === 'wait') await sleep(Math.min(Number(step[2]), endMs - performance.now()));
        const leftNs = Math.floor((endMs - performance.now()) * 1e6);
        if (leftNs <= 0) return { type: 'fail', error: 'timeout before the commit' };
        const body = JSON.stringify({ ...toStatement(step, model), txn, commit });
        let result: Result;
        try {
          const response = await http.request({ method: 'POST', path: '/txn', body }, leftNs);
          result = JSON.parse(response.body);
        } catch (error) {
          if (commit) throw error;
          return { type: 'fail', error: `before the commit: ${String(error)}` };
        }
        if (result.status === 'mismatch') return { type: 'ok', applied: false };
        if (result.status !== (commit ? 'committed' : 'ok')) {
          return { type: result.status === 'unknown' ? 'info' : 'fail', error: result.status };
        }
        txn = result.txn;
        values.push(result.value);
      }
      return toAnswer(f, steps, values, model);
    },
    close: () => http.close(),
  };
};

function toStatement([f, key, value]: Step, model: string) {
  if (f === 'wait') return { f: 'none' };
  if (f === 'range') {
    const [from, to] = key as readonly [string, string];
    return { f: 'scan', key: from, value: to };
  }
  return {
    f: translate(f, model),
    key: typeof key === 'string' ? key : JSON.stringify(key),
    value,
  };
}

function translate(f: string, model: string): string {
  if (model === 'kv' && f === 'append') return 'concat';
  return model === 'set' && f === 'add' ? 'push' : (STATEMENT_NAMES[f] ?? f);
}

function toAnswer(
  f: string,
  steps: readonly Step[],
  values: readonly Value[],
  model: string,
): Answer {
  const readAt = (i: number): Value => values[i] ?? getInitialValue(model);
  switch (f) {
    case 'txn': {
      const value = steps.map(([name, key, argument], i) => {
        if (name === 'range') return [name, key, Object.entries(values[i] ?? {})];
        return [name, key, translate(name, model) === 'read' ? readAt(i) : argument];
      });
      return { type: 'ok', value };
    }
    case 'read':
    case 'get':
    case 'incr':
      return { type: 'ok', value: readAt(0) };
    case 'cas':
      return { type: 'ok', applied: true };
    case 'delete':
      return { type: 'ok', applied: values[0] !== null };
    default:
      return { type: 'ok' };
  }
}

function getInitialValue(model: string): Value {
  if (LIST_MODELS.has(model)) return [];
  return model.endsWith('counter') ? 0 : null;
}
