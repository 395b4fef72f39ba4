import { renderCopyableCommand } from './command-line.ts';
import type { DiagnosisBox, PageData } from './data.ts';
import { createHtmlElement, createTitledSection, type DomChild, renderList } from './dom.ts';
import { renderSeveritySymbol } from './overview.ts';

/** Renders the first diagnosis as one sentence for the header. */
export function renderLeadingDiagnosis({ diagnoses: [first] }: PageData): DomChild {
  if (first === undefined) return undefined;
  const title = createHtmlElement('strong', {}, `${first.title}: `);
  return createHtmlElement('p', { class: 'lead' }, title, `${first.summary}.`);
}

/** Renders every diagnosis, and folds all but the first. Undefined if the run has no violation. */
export function renderDiagnoses(page: PageData): HTMLElement | undefined {
  const { diagnoses, commands, violations } = page;
  if (diagnoses.length === 0) return undefined;
  const drawn = new Set(violations.flatMap(({ operations }) => operations.map(({ line }) => line)));
  const boxes = diagnoses.map((diagnosis, i) => {
    const { tone, title, counts } = diagnosis;
    const heading = [
      createHtmlElement('strong', {}, title),
      createHtmlElement('span', { class: 'fact' }, ` ${counts}`),
    ];
    return createHtmlElement(
      'details',
      { class: `finding ${tone}`, open: i === 0 ? '' : undefined },
      createHtmlElement('summary', {}, renderSeveritySymbol(tone), ...heading),
      renderEvidence(diagnosis, drawn, i === 0 ? commands[0]?.command : undefined),
    );
  });
  return createTitledSection('diagnosis', 'Diagnosis', ...boxes);
}

/** @param drawn - the lines of the operations that a timeline contains */
function renderEvidence(
  diagnosis: DiagnosisBox,
  drawn: ReadonlySet<number>,
  command: string | undefined,
): HTMLElement {
  const { explanation, operations, facts, faults, typicalCause } = diagnosis;
  const items = operations.map(({ cells: [time, node, place = '', description], line }) =>
    createHtmlElement(
      'li',
      {},
      `${description}${node === '' ? '' : `, on ${node}`}, ${time}, `,
      drawn.has(line) ? createHtmlElement('a', { href: `#line-${line}` }, place) : place,
    ),
  );
  const links = faults.map(({ number, text }) =>
    createHtmlElement('p', {}, createHtmlElement('a', { href: `#fault-${number}` }, text)),
  );
  const rows: readonly (readonly [string, ...DomChild[]])[] = [
    [
      'Example',
      createHtmlElement('p', {}, `${explanation}.`),
      items.length === 0 ? undefined : createHtmlElement('ul', {}, ...items),
    ],
    ['Observed', renderList(facts)],
    [
      'Faults',
      ...(links.length > 0 ? links : [operations.length > 0 ? 'None was active.' : undefined]),
    ],
    [
      'Usual cause',
      typicalCause === null
        ? undefined
        : `Not observed, but typical of this pattern: ${typicalCause}.`,
    ],
    ['Replay', command === undefined ? undefined : renderCopyableCommand(command)],
  ];
  return createHtmlElement(
    'dl',
    { class: 'evidence' },
    ...rows.flatMap(([term, ...content]) =>
      content[0] === undefined
        ? []
        : [createHtmlElement('dt', {}, term), createHtmlElement('dd', {}, ...content)],
    ),
  );
}
