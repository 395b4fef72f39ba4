import type { MemberNode, ValueNode } from '@humanwhocodes/momoa';
import { TIME_UNITS, type Mapping } from '../../../checker/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { Misplaced, parseDocument } from '../../results/json-document.ts';

const TABLES = ['fields', 'types', 'functions'] as const;
/** What entries of a history have, and a mapping may name otherwise. */
const FIELDS = [
  'process',
  'type',
  'f',
  'key',
  'value',
  'time',
  'start',
  'end',
  'input',
  'output',
  'applied',
  'error',
  'node',
  'servedBy',
];
const EXAMPLE = '{"fields": {"process": "client", "f": "op"}, "functions": {"SET": "put"}}';

/**
 * Reads a file of `--mapping`: how a source calls what a history has.
 *
 * @throws UserError (`usage`) GONG-E264 with line and column
 */
export function parseMapping(file: string, text: string): Mapping {
  try {
    const { body } = parseDocument(text, 'jsonc');
    const mapping: Record<string, string | Record<string, string>> = {};
    for (const member of membersOf(body, 'the mapping')) {
      const name = nameOf(member);
      const { value } = member;
      if (name === 'timeUnit') mapping[name] = timeUnit(value);
      else if (TABLES.some((table) => table === name)) mapping[name] = tableOf(name, value);
      else {
        const known = [...TABLES, 'timeUnit'].join(', ');
        throw new Misplaced(member.loc.start, `"${name}" is not known, a mapping has ${known}`);
      }
    }
    return mapping;
  } catch (error) {
    if (!(error instanceof Misplaced)) throw error;
    const { line, column } = error.position;
    throw usageError({
      code: 'GONG-E264',
      what: `${file}:${line}:${column}: no mapping`,
      why: error.message,
      fix: `for example ${EXAMPLE}; gong explain-format shows more`,
    });
  }
}

function tableOf(table: string, value: ValueNode): Record<string, string> {
  const names: Record<string, string> = {};
  for (const member of membersOf(value, `"${table}"`)) {
    const name = nameOf(member);
    if (table === 'fields' && !FIELDS.includes(name)) {
      throw new Misplaced(
        member.loc.start,
        `"${name}" is no field of a history (on the left stand ours: ${FIELDS.join(', ')})`,
      );
    }
    if (member.value.type !== 'String') {
      throw new Misplaced(member.value.loc.start, `"${name}" takes a name in quotes`);
    }
    names[name] = member.value.value;
  }
  return names;
}

function timeUnit(value: ValueNode): string {
  const unit = value.type === 'String' ? value.value : undefined;
  if (unit !== undefined && TIME_UNITS.some((known) => known === unit)) return unit;
  throw new Misplaced(value.loc.start, `"timeUnit" is one of ${TIME_UNITS.join(', ')}`);
}

function membersOf(node: ValueNode, what: string): readonly MemberNode[] {
  if (node.type === 'Object') return node.members;
  throw new Misplaced(node.loc.start, `${what} is no object`);
}

function nameOf({ name }: MemberNode): string {
  return name.type === 'String' ? name.value : name.name;
}
