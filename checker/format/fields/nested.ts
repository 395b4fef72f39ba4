import { asObjectOrEmpty, type JsonObject } from '../../history/json.ts';
import { isObject } from '../entry-fields.ts';
import { FieldNameResolver, type FieldName } from '../field-names.ts';
import type { Mapping } from '../mapping.ts';
import { normalizeName } from '../normalize-name.ts';
import type { DroppedField } from '../entries.ts';
import { toSampledColumns } from './sample.ts';

export const REQUEST_NAMES: readonly string[] = [
  'input',
  'in',
  'request',
  'req',
  'op',
  'operation',
  'cmd',
  'command',
];
export const RESPONSE_NAMES: readonly string[] = [
  'output',
  'out',
  'response',
  'resp',
  'reply',
  'result',
  'res',
];

/** For each field of an operation, the member of the request or the response that supplies it. */
type MemberRoles = Readonly<Partial<Record<FieldName, FieldName>>>;
const REQUEST_MEMBERS: MemberRoles = {
  f: 'f',
  key: 'key',
  input: 'value',
  expected: 'expected',
  newValue: 'newValue',
};
const RESPONSE_MEMBERS: MemberRoles = {
  output: 'value',
  outcome: 'type',
  found: 'found',
  absent: 'absent',
  applied: 'applied',
  error: 'error',
  timedOut: 'timedOut',
};

/**
 * Returns the paths of the fields if entries hold a request object and a response object, as with
 * Porcupine. Objects may also be values, so the request must name the function, or only the response
 * must have a flag such as `found`.
 */
export function inferNestedFields(
  entries: readonly JsonObject[],
  mapping: Mapping,
): Readonly<Record<string, string>> {
  const columns = toSampledColumns(entries);
  const resolveMembers = (candidates: readonly string[]) => {
    const column = columns.find(
      ({ name, samples }) =>
        candidates.includes(normalizeName(name)) &&
        samples.some(isObject) &&
        samples.every((sample) => sample === null || isObject(sample)),
    );
    const names = new FieldNameResolver();
    names.matchColumnsToFields(toSampledColumns(column?.samples.map(asObjectOrEmpty) ?? []));
    return { column, names };
  };
  const [request, response] = [resolveMembers(REQUEST_NAMES), resolveMembers(RESPONSE_NAMES)];
  if (request.column === undefined && response.column === undefined) return {};
  const outer = new FieldNameResolver(mapping);
  const rest = columns.filter((column) => column !== request.column && column !== response.column);
  outer.matchColumnsToFields(rest);
  const hasNestedFunction = !outer.isFieldAssigned('f') && request.names.isFieldAssigned('f');
  const flag = response.names.sourceOf('found');
  const hasNestedFlag =
    flag !== undefined &&
    response.names.isFieldAssigned('value') &&
    !columns.some(
      (column) =>
        column !== response.column && column.samples.some((its) => flag in asObjectOrEmpty(its)),
    );
  if (!hasNestedFunction && !hasNestedFlag) return {};
  const pathsIn = ({ column, names }: typeof request, members: MemberRoles) =>
    (Object.entries(members) as [FieldName, FieldName][]).flatMap(([ours, role]) => {
      // The first entries may have no value yet.
      const member =
        names.sourceOf(role) ?? (role === 'value' ? (names.sourceOf(ours) ?? role) : undefined);
      return column === undefined || member === undefined || outer.isFieldAssigned(ours)
        ? []
        : [[ours, `${column.name}.${member}`] as const];
    });
  return Object.fromEntries([
    ...pathsIn(request, REQUEST_MEMBERS),
    ...pathsIn(response, RESPONSE_MEMBERS),
  ]);
}

/** Finds the parts of a field that no mapped path reaches. */
export class UnmappedMemberFinder {
  /** The normalized paths (true), and those of the objects around them (false). */
  readonly #isLeaf = new Map<string, boolean>();
  readonly #cache = new Map<string, boolean | undefined>();

  constructor(paths: readonly string[]) {
    for (const path of paths.map(normalizePath)) {
      for (let at = path.indexOf('.'); at >= 0; at = path.indexOf('.', at + 1))
        this.#isLeaf.set(path.slice(0, at), false);
    }
    for (const path of paths) this.#isLeaf.set(normalizePath(path), true);
  }

  collect(field: DroppedField, dropped: DroppedField[]): void {
    const [path, value] = field;
    const isLeaf = this.#isLeaf.size === 0 ? undefined : this.#lookUpPath(path);
    if (isLeaf === true || (isLeaf === false && value === null)) return;
    if (isLeaf === undefined || !isObject(value)) dropped.push(field);
    else for (const name in value) this.collect([`${path}.${name}`, value[name] ?? null], dropped);
  }

  #lookUpPath(path: string): boolean | undefined {
    if (this.#cache.has(path)) return this.#cache.get(path);
    const isLeaf = this.#isLeaf.get(normalizePath(path));
    if (this.#cache.size < CACHED_PATHS_MAX) this.#cache.set(path, isLeaf);
    return isLeaf;
  }
}

const CACHED_PATHS_MAX = 1000;

function normalizePath(path: string): string {
  return path.split('.').map(normalizeName).join('.');
}
