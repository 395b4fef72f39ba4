import type { VerdictSeverity } from './chart-data.ts';
import { type PageData, SEVERITY_SYMBOLS } from './data.ts';
import { type DomChild, createHtmlElement, renderList, createTitledSection } from './dom.ts';

export function renderSeveritySymbol(tone: VerdictSeverity): HTMLElement {
  return createHtmlElement(
    'span',
    { class: 'sign', 'aria-hidden': 'true' },
    SEVERITY_SYMBOLS[tone],
  );
}

/** Renders the verdict of a run, then `details`. */
export function renderVerdictHeader(
  { headline, tone, warning }: Pick<PageData, 'headline' | 'tone' | 'warning'>,
  ...details: readonly DomChild[]
): HTMLElement {
  const title = createHtmlElement('h1', {}, renderSeveritySymbol(tone), headline);
  const planted = warning === undefined ? [] : renderFacts([warning]);
  return createHtmlElement('header', { class: tone }, title, ...planted, ...details);
}

export function renderFacts(facts: readonly string[]): readonly HTMLElement[] {
  return facts.map((fact) => createHtmlElement('p', { class: 'fact' }, fact));
}

export function renderKeyFigures({ figures }: PageData): DomChild {
  if (figures.length === 0) return undefined;
  const tiles = figures.map(({ label, value, note = '' }) =>
    createHtmlElement(
      'div',
      {},
      createHtmlElement('dt', {}, label),
      createHtmlElement('dd', {}, createHtmlElement('strong', {}, value), ` ${note}`),
    ),
  );
  return createHtmlElement('dl', { class: 'tiles' }, ...tiles);
}

export function renderVerdictSection({ verdictSection }: PageData): HTMLElement | undefined {
  if (verdictSection === undefined) return undefined;
  const part = createTitledSection(verdictSection.id, verdictSection.title);
  part.insertAdjacentHTML('beforeend', verdictSection.html);
  return part;
}

export function renderMessagesSection({ messagesSvg }: PageData): HTMLElement | undefined {
  if (messagesSvg === undefined) return undefined;
  const frame = createHtmlElement('div', { class: 'sequence-diagram', tabindex: '0' });
  frame.insertAdjacentHTML('beforeend', messagesSvg);
  return createTitledSection('messages', 'Messages', frame);
}

export function renderFindingsSection({ findings }: PageData): HTMLElement | undefined {
  if (findings.length === 0) return undefined;
  const boxes = findings.map(({ title, tone, lines }) => {
    const isFolded = tone === 'good';
    const heading = createHtmlElement(
      isFolded ? 'summary' : 'h3',
      {},
      renderSeveritySymbol(tone),
      title,
    );
    return createHtmlElement(
      isFolded ? 'details' : 'div',
      { class: `finding ${tone}` },
      heading,
      renderList(lines),
    );
  });
  return createTitledSection('findings', 'Checks', ...boxes);
}
