import { isDeepStrictEqual } from 'node:util';
import { assert } from '../../assert.ts';
import type { ReportedAnomaly } from '../assess.ts';
import { visibleValues } from './brute-force.ts';
import type { StoredObjectType, InitialStateAndTiming, SmallTransaction } from './small-history.ts';
import {
  TEMPLATES_BY_ANOMALY,
  UNKNOWN_OUTCOME_TEMPLATES,
  EDGE_TEMPLATES,
  type PlaceholderValues,
  type StatementTemplate,
  KeyAccessQueries,
  formatList,
  WRITE_ORDER_TEMPLATES,
  type FactCheckContext,
} from './statements.ts';

const OMITTED_ORDERS_PATTERN =
  /^the order of (?:1 more pair|(?!1 )\d+ more pairs) of writes follows in the same way$/;
const OMITTED_EDGES_PATTERN = /^… \d+ more$/;

/** All forms of statements, as `verifyAnomalyStatements` returns them. */
export const STATEMENT_TEMPLATES: readonly string[] = [
  ...[
    ...EDGE_TEMPLATES,
    ...WRITE_ORDER_TEMPLATES,
    ...UNKNOWN_OUTCOME_TEMPLATES,
    ...Object.values(TEMPLATES_BY_ANOMALY).flat(),
  ].map(({ text }) => text),
  OMITTED_ORDERS_PATTERN.source,
  OMITTED_EDGES_PATTERN.source,
];

/** The pattern of each placeholder. A numeric key must have the prefix "key". */
const PLACEHOLDER_PATTERNS = {
  k: '[a-z]\\w*|key \\d+',
  tu: 'T\\d+',
  abn: '\\d+|nil',
  lmij: '\\[[^\\]]*\\]',
};
const patterns = new Map<string, RegExp>();

function templateToRegExp({ text }: StatementTemplate): RegExp {
  const known = patterns.get(text);
  if (known !== undefined) return known;
  const source = text.replaceAll(/\{(\w)\}|[.()]/g, (all, name: string | undefined, at: number) => {
    if (name === undefined) return `\\${all}`;
    if (text.indexOf(all) < at) return `\\k<${name}>`;
    return `(?<${name}>${Object.entries(PLACEHOLDER_PATTERNS).find(([names]) => names.includes(name))?.[1]})`;
  });
  const pattern = new RegExp(`^${source}$`);
  patterns.set(text, pattern);
  return pattern;
}

/**
 * Verifies every statement of an anomaly against the history, and returns the forms of the
 * statements.
 *
 * @throws Error if a statement is false or has an unknown form
 */
export function verifyAnomalyStatements(
  anomaly: ReportedAnomaly,
  all: readonly SmallTransaction[],
  objects: StoredObjectType,
  setting: InitialStateAndTiming,
): readonly string[] {
  const events = all.flatMap((entry) => [{ at: entry.invoke, its: entry }, { at: entry.complete }]);
  const lines = events.toSorted((a, b) => a.at - b.at);
  const named = anomaly.lines.map((line) => {
    const transaction = lines[line - 1]?.its;
    assert(transaction !== undefined, `line ${line} is not an invocation`);
    return transaction;
  });
  assert(new Set(named).size === named.length, 'a transaction has two names');
  const expected = named.map(
    (entry, i) => `line ${anomaly.lines[i]}, ${describeTransaction(entry, objects)}`,
  );
  assert(
    expected.join('\n') === anomaly.transactions.join('\n'),
    `expected ${expected.join('; ')}`,
  );
  return new AnomalyFactChecker(anomaly, { all, named, objects, setting }).verifyStatements();
}

function describeTransaction(
  { process, steps, outcome }: SmallTransaction,
  objects: StoredObjectType,
): string {
  const operations = steps.map(([f, key, value]) => {
    if (f === 'append') return `${objects === 'lists' ? 'append' : 'w'} ${key} ${value}`;
    if (outcome !== 'ok') return `r ${key} ?`;
    return `r ${key} ${objects === 'lists' ? formatList(value) : (visibleValues(value, objects)[0] ?? 'nil')}`;
  });
  const fate = { ok: '', fail: ' (aborted)', info: ' (outcome unknown)' }[outcome];
  return `process ${process}: ${operations.join(', ')}${fate}`;
}

interface ParsedStatement<F extends StatementTemplate> {
  readonly form: F;
  readonly fields: PlaceholderValues;
  readonly key: string | null;
}

class AnomalyFactChecker {
  readonly #anomaly: ReportedAnomaly;
  readonly #context: FactCheckContext;
  readonly #forms: string[] = [];
  /** The write orders that edges use, that need a reason, and that reasons prove or assume. */
  readonly #used = new Set<string>();
  readonly #needed: string[] = [];
  readonly #proved = new Set<string>();
  readonly #assumed = new Set<string>();

  constructor(anomaly: ReportedAnomaly, context: FactCheckContext) {
    this.#anomaly = anomaly;
    this.#context = context;
  }

  verifyStatements(): readonly string[] {
    const { count, edges, name, reasons, sentences } = this.#anomaly;
    assert(
      (count === null) === edges.length > 0,
      'an anomaly must have a count iff it is not a cycle',
    );
    if (edges.length > 0) this.#checkMainCycle();
    else
      for (const statement of sentences)
        this.#verifyStatement(statement, TEMPLATES_BY_ANOMALY[name] ?? []);
    for (const reason of reasons) this.#checkWriteOrderReason(reason);
    if (this.#forms.includes(OMITTED_ORDERS_PATTERN.source)) return this.#forms;
    for (const order of this.#needed) {
      const isJustified = this.#proved.has(order) || this.#assumed.has(order);
      assert(isJustified, `no reason justifies the write order ${order}`);
    }
    if (this.#forms.includes(OMITTED_EDGES_PATTERN.source)) return this.#forms;
    for (const order of this.#assumed)
      assert(this.#used.has(order), `no edge uses the write order ${order}`);
    return this.#forms;
  }

  #checkMainCycle(): void {
    const { edges, knownAs, name, reasons, sentences } = this.#anomaly;
    const drawn = this.#checkCycle(sentences).map(({ form, fields, key }) => ({
      from: Number(fields.t.slice(1)) - 1,
      type: form.type,
      key,
    }));
    assert(isDeepStrictEqual(drawn, edges), 'the edges differ from the explanation');
    const types = edges.map(({ type }) => type);
    const shape = `${types.join(' ')} on ${new Set(edges.map(({ key }) => key)).size} keys`;
    assert(
      knownAs === null || TEXTBOOK_CYCLE_SHAPES[knownAs] === shape,
      `${shape} is not a ${knownAs}`,
    );
    // With several cycles, the anomaly is named after the mildest.
    const expected = classifyCycleByEdgeTypes(types);
    assert(reasons.length > 0 || name === expected, `the cycle should be a ${expected}`);
  }

  #checkCycle(
    statements: readonly string[],
  ): readonly ParsedStatement<(typeof EDGE_TEMPLATES)[number]>[] {
    const parts = statements.map((entry) =>
      OMITTED_EDGES_PATTERN.test(entry) ? undefined : this.#verifyStatement(entry, EDGE_TEMPLATES),
    );
    for (const [i, edge] of parts.entries()) {
      if (edge === undefined) {
        this.#forms.push(OMITTED_EDGES_PATTERN.source);
        continue;
      }
      const { form, fields, key } = edge;
      const previous = parts.at(i - 1)?.fields.u ?? fields.t;
      const isLinked = previous === fields.t && fields.t !== fields.u;
      assert(isLinked, `this edge does not continue the cycle: ${statements[i]}`);
      const facts = new KeyAccessQueries(this.#context, key ?? '');
      assert(facts.transactionNamed(fields.t).outcome !== 'fail', `${fields.t} was aborted`);
      const order = `${key}: ${fields.a} < ${fields.b}`;
      this.#used.add(order);
      if (form.isOrderShown?.(facts, fields) === false) this.#needed.push(order);
    }
    return parts.filter((edge) => edge !== undefined);
  }

  #checkWriteOrderReason(reason: string): void {
    const [head = '', cycle] = reason.split(': ');
    if (OMITTED_ORDERS_PATTERN.test(reason)) this.#forms.push(OMITTED_ORDERS_PATTERN.source);
    else if (cycle === undefined) this.#verifyStatement(reason, UNKNOWN_OUTCOME_TEMPLATES);
    else {
      const { key, fields } = this.#verifyStatement(head, WRITE_ORDER_TEMPLATES);
      this.#proved.add(`${key}: ${fields.a} < ${fields.b}`);
      this.#assumed.add(`${key}: ${fields.b} < ${fields.a}`);
      this.#checkCycle(cycle.replaceAll(', which another cycle forces', '').split('; '));
    }
  }

  #verifyStatement<F extends StatementTemplate>(
    text: string,
    forms: readonly F[],
  ): ParsedStatement<F> {
    for (const form of forms) {
      const match = templateToRegExp(form).exec(text);
      if (match === null) continue;
      const fields = match.groups as PlaceholderValues;
      const key = match.groups?.['k']?.replace('key ', '') ?? null;
      const facts = new KeyAccessQueries(this.#context, key ?? '');
      assert(form.holds(facts, fields, this.#context), `this statement is false: ${text}`);
      this.#forms.push(form.text);
      return { form, fields, key };
    }
    throw new Error(`unknown form: ${text}`);
  }
}

const TEXTBOOK_CYCLE_SHAPES: Readonly<Record<string, string>> = {
  'read skew': 'read-write write-read on 2 keys',
  'write skew': 'read-write read-write on 2 keys',
  'long fork': 'read-write write-read read-write write-read on 2 keys',
};

function classifyCycleByEdgeTypes(types: readonly string[]): string {
  const missed = types.filter((type) => type === 'read-write').length;
  const isAdjacent = [...types, types[0]].join().includes('read-write,read-write');
  const names = [types.includes('write-read') ? 'G1c' : 'G0', 'G-single'];
  const suffix = types.includes('real-time')
    ? '-realtime'
    : types.includes('session')
      ? '-process'
      : '';
  return (names[missed] ?? (isAdjacent ? 'G2-item' : 'G-nonadjacent')) + suffix;
}
