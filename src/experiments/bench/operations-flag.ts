import { YCSB_WORKLOADS } from './load/ycsb.ts';
import type { BenchOperation } from './load/operations.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunConfig } from '../run/options.ts';
import type { SystemUnderTest } from '../run/system.ts';

/** The models under which operations can be measured, in order of preference. */
const REGISTER_MODELS = ['cas-register', 'register'];
const TRANSACTION_MODELS = ['multi-register'];

type OperationKind = Pick<BenchOperation, 'type' | 'readShare'> & {
  readonly functions: readonly string[];
  readonly models: readonly string[];
};

const OPERATION_KINDS: ReadonlyMap<string, OperationKind> = new Map<string, OperationKind>([
  ['write', { type: 'write', readShare: 0, functions: ['write'], models: REGISTER_MODELS }],
  ['read', { type: 'read', readShare: 1, functions: ['read', 'write'], models: REGISTER_MODELS }],
  ['cas', { type: 'cas', readShare: 0, functions: ['cas', 'write'], models: ['cas-register'] }],
  ...Array.from(YCSB_WORKLOADS, ([name, { read, readShare }]): [string, OperationKind] => [
    name,
    { type: 'ycsb', readShare, functions: [read, 'write'], models: REGISTER_MODELS },
  ]),
  ['txn', { type: 'txn', readShare: 0, functions: ['txn'], models: TRANSACTION_MODELS }],
]);

/**
 * Parses `--operations`, such as `write,read:stale,mixed:90/10`. `reads` expands to one read per
 * read mode of the target.
 *
 * @throws UserError (`usage`): GONG-E310 if an operation is unknown, GONG-E311 if unsupported
 */
export function parseOperations(
  text: string,
  { target, readMode, promise }: Pick<SystemUnderTest, 'target' | 'readMode' | 'promise'>,
): readonly BenchOperation[] {
  const names = text
    .split(',')
    .map((word) =>
      word
        .trim()
        .replace(/^ycsb-?([a-f])$/i, (_, letter: string) => `ycsb-${letter.toLowerCase()}`),
    )
    .flatMap((word) =>
      word === 'reads' ? target.readModes.map((mode) => `read:${mode}`) : [word],
    );
  return [...new Set(names)].map((name) => {
    const { kind, mode = readMode } = parseOperationName(name, target);
    const model = kind.models.find((one) => promise.models?.includes(one) ?? true);
    const missing = kind.functions.filter((f) => !target.functions.includes(f));
    if (model !== undefined && missing.length === 0) {
      return { name, type: kind.type, readShare: kind.readShare, model, readMode: mode };
    }
    throw usageError({
      code: 'GONG-E311',
      what: `${target.name} does not support ${name} in --operations`,
      why:
        missing.length > 0
          ? `its clients support ${target.functions.join(', ')}, but not ${missing.join(', ')}`
          : "the target's consistency guarantee does not cover the data model of this operation",
      fix: 'choose other operations, for example --operations write,read',
    });
  });
}

/** Returns the operation that stands for all functions of a custom workload. */
export function toWorkloadMix({ workload, readMode, load }: RunConfig): BenchOperation {
  const weigh = (functions: readonly string[]): number =>
    functions.reduce((sum, f) => sum + (load.settings?.[`weight.${f}`] ?? 1), 0);
  const readShare = 1 - weigh(workload.mutations) / weigh(workload.functions);
  return { name: 'workload', type: 'workload', model: workload.model, readMode, readShare };
}

function parseOperationName(
  name: string,
  target: Target,
): { readonly kind: OperationKind; readonly mode?: string | undefined } {
  const [word = '', detail] = name.split(/:(.*)/);
  const kind = OPERATION_KINDS.get(word);
  if (kind !== undefined && detail === undefined) return { kind };
  if (word === 'read' && target.readModes.includes(detail ?? '') && kind !== undefined) {
    return { kind, mode: detail };
  }
  const [, reads, writes] =
    /^(\d{1,2})\/(\d{1,2})$/.exec(word === 'mixed' ? (detail ?? '') : '') ?? [];
  if (Number(reads) + Number(writes) === 100) {
    const readShare = Number(reads) / 100;
    return {
      kind: { type: 'mixed', readShare, functions: ['read', 'write'], models: REGISTER_MODELS },
    };
  }
  const modes = target.readModes.map((mode) => `read:${mode}`).join(', ');
  throw usageError({
    code: 'GONG-E310',
    what: `unknown operation ${JSON.stringify(name)} in --operations`,
    why:
      `the operations are write, read, ${modes}, reads (all read modes), mixed:90/10 ` +
      '(reads/writes, adding up to 100), cas, txn and ycsb-a to ycsb-f',
    fix: 'for example --operations write,read,mixed:90/10',
  });
}
