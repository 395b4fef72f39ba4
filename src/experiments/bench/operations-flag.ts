import { YCSB_WORKLOADS } from './load/mix.ts';
import { type BenchOperation, MIX_FUNCTIONS, type OperationMix } from './load/operations.ts';
import type { OwnLoad } from './load/own-kinds.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { RunPlan } from '../../plan/run-plan.ts';

/** The models under which operations can be measured, in order of preference. */
const REGISTER_MODELS = ['cas-register', 'register'];
const TRANSACTION_MODELS = ['multi-register'];

type OperationKind = Pick<BenchOperation, 'type' | 'readShare' | 'mix'> & {
  readonly functions: readonly string[];
  readonly models: readonly string[];
};

const OPERATION_KINDS: ReadonlyMap<string, OperationKind> = new Map<string, OperationKind>([
  ['write', { type: 'write', readShare: 0, functions: ['write'], models: REGISTER_MODELS }],
  ['read', { type: 'read', readShare: 1, functions: ['read', 'write'], models: REGISTER_MODELS }],
  ['cas', { type: 'cas', readShare: 0, functions: ['cas', 'write'], models: ['cas-register'] }],
  ...Array.from(YCSB_WORKLOADS, ([name, mix]) => [name, kindOfMix(mix)] as const),
  ['txn', { type: 'txn', readShare: 0, functions: ['txn'], models: TRANSACTION_MODELS }],
]);

const MIX_TERM_PATTERN = /^([a-z-]+)(?:[:=](\d*\.?\d+)%?)?$/;

function kindOfMix(mix: OperationMix): OperationKind {
  const { read = 0, scan = 0, 'read-modify-write': modify = 0 } = mix.shares;
  const functions = [
    ...(read + modify > 0 ? ['read'] : []),
    ...(scan > 0 ? ['scan'] : []),
    'write',
  ];
  return { type: 'ycsb', readShare: read + scan, mix, functions, models: REGISTER_MODELS };
}

/** Parses one function, or several with their weights: `read:70+update:30`. */
function parseMix(name: string): OperationMix | undefined {
  const terms = name.split('+');
  const weights = new Map<string, number>();
  for (const term of terms) {
    const [, word, weight] = MIX_TERM_PATTERN.exec(term) ?? [];
    const f = MIX_FUNCTIONS.find((one) => one === (word === 'rmw' ? 'read-modify-write' : word));
    // A lone weight below 100 is the part of a mix that a comma has cut off.
    const isWeighted = terms.length === 1 ? (weight ?? '100') === '100' : weight !== undefined;
    if (f === undefined || weights.has(f) || !isWeighted) return undefined;
    weights.set(f, Number(weight ?? 1));
  }
  const used = [...weights].filter(([, weight]) => weight > 0);
  const total = used.reduce((sum, [, weight]) => sum + weight, 0);
  if (total === 0 || total === Infinity) return undefined;
  return { shares: Object.fromEntries(used.map(([f, weight]) => [f, weight / total])) };
}

/**
 * Parses `--operations`, such as `write,read:stale,mixed:90/10`. `reads` expands to one read per
 * read mode of the target.
 *
 * @throws UserError (`usage`): GONG-E310 if an operation is unknown, GONG-E311 if unsupported
 */
export function parseOperations(
  text: string,
  { system: { target, readMode }, workloads: [{ promise }] }: RunPlan,
): readonly BenchOperation[] {
  const names = text
    .split(',')
    .map((word) =>
      word
        .trim()
        .replace(/^ycsb-?([a-f])$/i, (_, letter: string) => `ycsb-${letter.toLowerCase()}`),
    )
    // A threshold must be able to name a mix.
    .map((word) => {
      const compact = word.replaceAll(/\s+/g, '').replaceAll('=', ':');
      return parseMix(compact) === undefined ? word : compact;
    })
    .flatMap((word) =>
      word === 'reads' ? target.readModes.map((mode) => `read:${mode}`) : [word],
    );
  return [...new Set(names)].map((name) => {
    const { kind, mode = readMode } = parseOperationName(name, target);
    const model = kind.models.find((one) => promise.models?.includes(one) ?? true);
    const missing = kind.functions.filter((f) => !target.functions.includes(f));
    if (model !== undefined && missing.length === 0) {
      const { type, readShare, mix } = kind;
      return { name, type, readShare, ...(mix && { mix }), model, readMode: mode };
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
export function toWorkloadMix({
  system: { readMode },
  workloads: [{ workload, load }],
}: RunPlan): BenchOperation {
  const weigh = (functions: readonly string[]): number =>
    functions.reduce((sum, f) => sum + (load.settings?.[`weight.${f}`] ?? 1), 0);
  const readShare = 1 - weigh(workload.mutations) / weigh(workload.functions);
  return { name: 'workload', type: 'workload', model: workload.model, readMode, readShare };
}

/** Returns the operation that stands for all entries of an own load. A sole entry lends it its name. */
export function toOwnOperation(own: OwnLoad, { system, workloads }: RunPlan): BenchOperation {
  const names = own.entries.map(({ name }) => name);
  let name = names.length === 1 ? names.join() : 'all';
  while (names.length > 1 && names.includes(name)) name += '_';
  // Gong cannot tell which entries write, so it reports no writes per fsync.
  return {
    name,
    type: 'own',
    own,
    model: workloads[0].model,
    readMode: system.readMode,
    readShare: 1,
  };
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
  const mix = parseMix(name);
  if (mix !== undefined) return { kind: kindOfMix(mix) };
  const modes = target.readModes.map((mode) => `read:${mode}`).join(', ');
  throw usageError({
    code: 'GONG-E310',
    what: `unknown operation ${JSON.stringify(name)} in --operations`,
    why:
      `the operations are write, read, ${modes}, reads (all read modes), mixed:90/10 ` +
      '(reads/writes, adding up to 100), cas, txn, ycsb-a to ycsb-f, update, insert, scan and ' +
      'read-modify-write; a mix joins read and the last four with +, each once and with a weight',
    fix: 'for example --operations write,read or --operations read:70+update:20+insert:10',
  });
}
