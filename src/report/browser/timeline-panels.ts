import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import type { TimelineOperation, ViolationTimelineData } from './data.ts';
import { createButton, createHtmlElement, type DomChild } from './dom.ts';
import { classifyOperation } from './timeline.ts';

type Row = readonly [label: string, ...content: DomChild[]];
type OperationHandler = (operation: TimelineOperation) => void;

/** The legend's class and text for each class of an operation. */
const LEGEND = [
  ['culprit', 'culprit', '✕ observes the violation'],
  ['blocked', 'blocked', 'first violation of the key'],
  ['change', 'change', 'changes the state'],
  ['proof', 'proof', 'part of the counterexample'],
  ['unneeded', 'unneeded', 'result not needed for the proof'],
  ['placed', 'placed', '1 2 3 longest legal order'],
  ['info', 'unknown', 'outcome unknown'],
] as const;

/** Lists only the kinds of operation that the timeline contains. */
export function renderLegend({ operations }: ViolationTimelineData): readonly HTMLElement[] {
  const used = new Set(operations.flatMap(classifyOperation));
  const isUndecided = (kind: string): boolean => kind === 'blocked' && !used.has('culprit');
  return [
    ...LEGEND.filter(([kind]) => used.has(kind)).map(([kind, style, text]) =>
      createHtmlElement(
        'span',
        { class: `key ${style}` },
        isUndecided(kind) ? 'the search stopped here' : text,
      ),
    ),
    createHtmlElement(
      'span',
      {},
      'Time is not to scale. Click an operation, or use the arrow keys.',
    ),
  ];
}

function renderRows(rows: readonly Row[]): HTMLElement {
  const parts = rows.flatMap(([label, ...content]) => [
    label === '' ? undefined : createHtmlElement('dt', {}, label),
    createHtmlElement('dd', {}, ...content),
  ]);
  return createHtmlElement('dl', {}, ...parts);
}

function renderLineButton(operation: TimelineOperation, onSelect: OperationHandler): HTMLElement {
  const text = `line ${operation.line}`;
  const button = createButton(text, `Select ${text}`, () => onSelect(operation));
  button.className = 'line';
  return button;
}

/** Renders the rows that the terminal prints too; nothing if the result has none. */
export function renderExplanation(
  { rows, operations }: ViolationTimelineData,
  onSelect: OperationHandler,
): readonly HTMLElement[] {
  if (rows.length === 0) return [];
  const rendered = rows.map(({ label, begin, text, note }): Row => {
    const operation = operations.find((one) => one.begin === begin);
    return [
      label,
      ...(operation === undefined ? [] : [renderLineButton(operation, onSelect), ' ']),
      text,
      note && createHtmlElement('span', { class: 'fact' }, ` (${note})`),
    ];
  });
  const title = createHtmlElement('strong', {}, 'What led to the violation');
  return [createHtmlElement('p', {}, title), renderRows(rendered)];
}

/** Renders the end of the longest legal order as a folded list, which also serves without a mouse. */
export function renderOrder(
  { operations }: ViolationTimelineData,
  onSelect: OperationHandler,
): DomChild {
  const items = operations
    .filter(({ place }) => place !== undefined)
    .toSorted((a, b) => (a.place ?? 0) - (b.place ?? 0))
    .map((one) => createHtmlElement('li', {}, renderLineButton(one, onSelect), ` ${one.text}`));
  if (items.length === 0) return undefined;
  return createHtmlElement(
    'details',
    {},
    createHtmlElement('summary', {}, `End of the longest legal order (${items.length})`),
    createHtmlElement('ol', {}, ...items),
  );
}

/** Describes an operation, and then the states around it or why it cannot come next. */
export function renderSelection(
  operation: TimelineOperation,
  violation: ViolationTimelineData,
): readonly HTMLElement[] {
  const { line, text, client, process, node, outcome, beginNs, endNs, isWeak } = operation;
  const who = process === null || client === `process ${process}` ? '' : ` (process ${process})`;
  const from = beginNs === null ? '' : `, ${formatTimeSinceStart(beginNs)}`;
  const to = endNs === null ? '' : ` to ${formatTimeSinceStart(endNs)}`;
  const took = beginNs === null || endNs === null ? '' : ` (${formatDuration(endNs - beginNs)})`;
  const ended = { ok: '', fail: '; it failed', info: '; its outcome is unknown' }[outcome];
  const unneeded = isWeak ? '; the counterexample does not depend on its result' : '';
  const where = line > 0 ? `line ${line} of the history` : 'synthetic operation';
  const details = ` ${where}, ${client}${who}${node === '' ? '' : ` on ${node}`}${from}${to}${took}${ended}${unneeded}`;
  const heading = createHtmlElement(
    'p',
    {},
    createHtmlElement('strong', {}, text),
    createHtmlElement('span', { class: 'fact' }, details),
  );
  const rows = describeStep(operation, violation);
  return rows.length === 0 ? [heading] : [heading, renderRows(rows)];
}

function describeStep(
  { step, place, begin, outcome }: TimelineOperation,
  { states, operations }: ViolationTimelineData,
): readonly Row[] {
  const before = states[step?.before ?? -1];
  if (step === undefined || before === undefined) {
    const blocked = operations.find((one) => one.step?.endsOrder);
    if (blocked === undefined || outcome === 'fail') return [];
    const why =
      begin > (blocked.end ?? 0)
        ? `the longest legal order ends earlier, at line ${blocked.line} (${blocked.text})`
        : 'the operation is outside the drawn part of the order';
    return [['no state', why]];
  }
  if (step.rejection !== undefined) {
    const rows: Row[] = [
      ['state before', before.text],
      ['cannot come next', step.rejection],
    ];
    if (place !== undefined)
      rows.push(['order', 'other results need its effect, so the order has it without its result']);
    return rows;
  }
  const after = states[step.after ?? -1];
  const rows: Row[] = [
    ['state before', before.text],
    ['state after', after === undefined ? `${before.text} (unchanged)` : after.text],
  ];
  if (after?.change !== undefined)
    rows.unshift(['change', createHtmlElement('strong', {}, after.change)]);
  if (place === undefined && step.endsOrder !== true)
    rows.push(['order', 'the operation can come next, but no order then gets past the violation']);
  if (step.isResultIgnored === true)
    rows.push(['order', 'the operation completed after the violation, so its result is ignored']);
  return rows;
}
