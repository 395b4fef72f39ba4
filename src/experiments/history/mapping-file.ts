import { evaluate, type MemberNode, type ValueNode } from '@humanwhocodes/momoa';
import { TIME_UNITS, type Mapping } from '../../../checker/index.ts';
import { usageError } from '../../lib/failure-message.ts';
import { FileErrorWithPosition, parseJsonWithPositions } from '../../results/json-document.ts';
import { readTextFile } from '../../results/text-file.ts';
import { errorMessage } from '../../lib/text.ts';

const MAPPING_SECTION_NAMES = ['fields', 'types', 'functions'];
const OTHER_PROPERTY_NAMES = [
  'timeUnit',
  'durationUnit',
  'skip',
  'ignore',
  'operations',
  'absentValues',
  'taggedResults',
];
const MAPPABLE_FIELD_NAMES = [
  'process',
  'type',
  'f',
  'key',
  'value',
  'time',
  'start',
  'end',
  'duration',
  'input',
  'output',
  'outcome',
  'expected',
  'newValue',
  'found',
  'absent',
  'applied',
  'success',
  'failed',
  'timedOut',
  'error',
  'node',
  'servedBy',
  'isRedirected',
];
const EXAMPLE_MAPPING_JSON =
  '{"fields": {"process": "client", "f": "op"}, "functions": {"SET": "put"}}';

/** @throws UserError (`usage`) GONG-E263 if the file is unreadable, GONG-E264 if it is invalid */
export function readMapping(file: string): Mapping {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (cause) {
    throw usageError({
      code: 'GONG-E263',
      what: `cannot read the mapping file ${file}`,
      why: errorMessage(cause),
      fix: 'pass the path of a mapping file; gong explain-format shows examples',
    });
  }
  try {
    const { body } = parseJsonWithPositions(text, 'jsonc');
    const mapping: Record<string, unknown> = {};
    for (const member of requireObjectMembers(body, 'the mapping')) {
      const name = jsonMemberName(member);
      const { value } = member;
      if (name === 'timeUnit' || name === 'durationUnit')
        mapping[name] = parseTimeUnit(name, value);
      else if (name === 'skip') mapping[name] = parseSkipRules(value);
      else if (name === 'operations') mapping[name] = requireString(value, '"operations"');
      else if (name === 'ignore') mapping[name] = parseIgnoredFields(value);
      else if (name === 'absentValues') mapping[name] = parseAbsentValues(value);
      else if (name === 'taggedResults') mapping[name] = requireBoolean(value, '"taggedResults"');
      else if (MAPPING_SECTION_NAMES.includes(name))
        mapping[name] = parseMappingSection(name, value);
      else {
        const known = [...MAPPING_SECTION_NAMES, ...OTHER_PROPERTY_NAMES].join(', ');
        throw new FileErrorWithPosition(
          member.loc.start,
          `unknown property "${name}"; a mapping may contain ${known}`,
        );
      }
    }
    return mapping;
  } catch (error) {
    if (!(error instanceof FileErrorWithPosition)) throw error;
    const { line, column } = error.position;
    throw usageError({
      code: 'GONG-E264',
      what: `${file}:${line}:${column}: invalid mapping`,
      why: error.message,
      fix: `for example ${EXAMPLE_MAPPING_JSON}; see gong explain-format for more examples`,
    });
  }
}

function parseMappingSection(table: string, value: ValueNode): Record<string, string> {
  const names: Record<string, string> = {};
  for (const member of requireObjectMembers(value, `"${table}"`)) {
    const name = jsonMemberName(member);
    if (table === 'fields' && !MAPPABLE_FIELD_NAMES.includes(name)) {
      throw new FileErrorWithPosition(
        member.loc.start,
        `"${name}" is not a history field (keys must be Gong's field names: ${MAPPABLE_FIELD_NAMES.join(', ')})`,
      );
    }
    names[name] = requireString(member.value, `"${name}"`);
  }
  return names;
}

function parseIgnoredFields(value: ValueNode): readonly string[] {
  if (value.type !== 'Array')
    throw new FileErrorWithPosition(value.loc.start, '"ignore" must be an array of field names');
  return value.elements.map((element) => requireString(element.value, 'an ignored field'));
}

function parseSkipRules(rules: ValueNode): Record<string, unknown> {
  return Object.fromEntries(
    requireObjectMembers(rules, '"skip"').map((member) => {
      const { value } = member;
      const values = value.type === 'Array' ? value.elements.map((one) => one.value) : [value];
      if (values.length === 0 || values.some(({ type }) => type === 'Array' || type === 'Object'))
        throw new FileErrorWithPosition(
          value.loc.start,
          '"skip" must list the values of each field, as in {"op": ["summary"]}',
        );
      return [jsonMemberName(member), values.map((one) => evaluate(one))];
    }),
  );
}

function parseAbsentValues(value: ValueNode): unknown {
  if (value.type === 'Array') return evaluate(value);
  throw new FileErrorWithPosition(
    value.loc.start,
    '"absentValues" must be an array, such as ["NotFound"]',
  );
}

function requireBoolean(node: ValueNode, what: string): boolean {
  if (node.type === 'Boolean') return node.value;
  throw new FileErrorWithPosition(node.loc.start, `${what} must be true or false`);
}

function requireString(node: ValueNode, what: string): string {
  if (node.type === 'String') return node.value;
  throw new FileErrorWithPosition(node.loc.start, `${what} must be a string`);
}

function parseTimeUnit(name: string, value: ValueNode): string {
  const unit = value.type === 'String' ? value.value : undefined;
  if (unit !== undefined && TIME_UNITS.some((known) => known === unit)) return unit;
  throw new FileErrorWithPosition(
    value.loc.start,
    `"${name}" must be one of ${TIME_UNITS.join(', ')}`,
  );
}

function requireObjectMembers(node: ValueNode, what: string): readonly MemberNode[] {
  if (node.type === 'Object') return node.members;
  throw new FileErrorWithPosition(node.loc.start, `${what} must be an object`);
}

function jsonMemberName({ name }: MemberNode): string {
  return name.type === 'String' ? name.value : name.name;
}
