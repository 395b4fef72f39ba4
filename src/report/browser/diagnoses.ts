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

/**
 * Renders the evidence of the first diagnosis, whose statement is in the header, and then the other
 * diagnoses, folded. Undefined if the run has no violation.
 */
export function renderDiagnoses(page: PageData): HTMLElement | undefined {
  const { diagnoses, commands, violations } = page;
  const [first, ...others] = diagnoses;
  if (first === undefined) return undefined;
  const drawn = new Set(violations.flatMap(({ operations }) => operations.map(({ line }) => line)));
  const isInTimeline = violations[0]?.explanation === first.explanation;
  const boxes = others.map((diagnosis) => {
    const { tone, title, summary } = diagnosis;
    return createHtmlElement(
      'details',
      { class: `finding ${tone}` },
      createHtmlElement(
        'summary',
        {},
        renderSeveritySymbol(tone),
        createHtmlElement('strong', {}, title),
        createHtmlElement('span', { class: 'fact' }, ` ${diagnosis.counts}`),
      ),
      createHtmlElement('p', {}, `${summary}.`),
      renderEvidence(diagnosis, drawn),
    );
  });
  const rest = isInTimeline ? { ...first, explanation: null } : first;
  const evidence = renderEvidence(rest, drawn, { command: commands[0]?.command });
  return createTitledSection('diagnosis', 'Diagnosis', evidence, ...boxes);
}

/**
 * @param drawn - the lines of the operations that a timeline contains
 * @param leading - present for the first diagnosis, which has no heading
 */
function renderEvidence(
  diagnosis: DiagnosisBox,
  drawn: ReadonlySet<number>,
  leading?: { readonly command: string | undefined },
): HTMLElement {
  const command = leading?.command;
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
      explanation === null ? undefined : createHtmlElement('p', {}, `${explanation}.`),
      items.length === 0 ? undefined : createHtmlElement('ul', {}, ...items),
    ],
    ['Observed', renderList(facts)],
    ['Circumstances', leading ? undefined : diagnosis.circumstances],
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
    ['Violations', leading && diagnosis.counts],
    ['Replay', command === undefined ? undefined : renderCopyableCommand(command)],
  ];
  return createHtmlElement(
    'dl',
    { class: 'evidence' },
    ...rows.flatMap(([term, ...content]) =>
      content.every((part) => part === undefined)
        ? []
        : [createHtmlElement('dt', {}, term), createHtmlElement('dd', {}, ...content)],
    ),
  );
}
