import type { Operation } from './load/operations.ts';
import type { Target } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { System } from '../run/system.ts';

/** Of the checker's models, those whose operations are measured; the first that fits. */
const REGISTERS = ['cas-register', 'register'];
const TRANSACTIONS = ['multi-register'];

type Kind = Pick<Operation, 'type' | 'readShare'> & {
  /** Every `f` that it needs of the target's clients. */
  readonly functions: readonly string[];
  readonly models: readonly string[];
};

const KINDS: ReadonlyMap<string, Kind> = new Map<string, Kind>([
  ['write', { type: 'write', readShare: 0, functions: ['write'], models: REGISTERS }],
  ['read', { type: 'read', readShare: 1, functions: ['read', 'write'], models: REGISTERS }],
  ['cas', { type: 'cas', readShare: 0, functions: ['cas', 'write'], models: ['cas-register'] }],
  ['txn', { type: 'txn', readShare: 0, functions: ['txn'], models: TRANSACTIONS }],
]);

/**
 * `write,read,read:stale,mixed:90/10,cas,txn`: what is measured, one after the other. `reads` stands for a read
 * in each mode of the target.
 *
 * @throws UserError (`usage`): GONG-E310 no such operation, GONG-E311 one that the target cannot do
 */
export function operationsFlag(
  text: string,
  { target, readMode, promise }: Pick<System, 'target' | 'readMode' | 'promise'>,
): readonly Operation[] {
  const words = text
    .split(',')
    .map((word) => word.trim())
    .flatMap((word) =>
      word === 'reads' ? target.readModes.map((mode) => `read:${mode}`) : [word],
    );
  return [...new Set(words)].map((name) => {
    const { kind, mode = readMode } = parse(name, target);
    const model = kind.models.find((one) => promise.models?.includes(one) ?? true);
    const missing = kind.functions.filter((f) => !target.functions.includes(f));
    if (model === undefined || missing.length > 0) throw cannot(name, target, missing);
    return { name, type: kind.type, readShare: kind.readShare, model, readMode: mode };
  });
}

function parse(
  name: string,
  target: Target,
): { readonly kind: Kind; readonly mode?: string | undefined } {
  const [word = '', detail] = name.split(/:(.*)/);
  const kind = KINDS.get(word);
  if (kind !== undefined && detail === undefined) return { kind };
  if (word === 'read' && target.readModes.includes(detail ?? '') && kind !== undefined) {
    return { kind, mode: detail };
  }
  const [, reads, writes] =
    /^(\d{1,2})\/(\d{1,2})$/.exec(word === 'mixed' ? (detail ?? '') : '') ?? [];
  if (Number(reads) + Number(writes) === 100) {
    const readShare = Number(reads) / 100;
    return {
      kind: { type: 'mixed', readShare, functions: ['read', 'write'], models: REGISTERS },
    };
  }
  const modes = target.readModes.map((mode) => `read:${mode}`).join(', ');
  throw usageError({
    code: 'GONG-E310',
    what: `--operations has ${JSON.stringify(name)}, which is no operation`,
    why: `there are write, read, ${modes}, reads for all of these, mixed:90/10 (reads/writes, 100 together), cas, txn`,
    fix: 'for example --operations write,read,mixed:90/10',
  });
}

function cannot(name: string, target: Target, missing: readonly string[]): Error {
  return usageError({
    code: 'GONG-E311',
    what: `${target.name} cannot do ${name} of --operations`,
    why:
      missing.length > 0
        ? `its clients do not know ${missing.join(', ')}, they know ${target.functions.join(', ')}`
        : 'its promise is for objects of another kind',
    fix: 'name others: --operations write,read',
  });
}
