import type { QuestionAndAnswer, Finding, PageData, VerdictSeverity } from './data.ts';
import { h, section } from './dom.ts';
import { renderCopyableCommand } from './command-line.ts';

/** Each tone also has a symbol, for readers who cannot distinguish the colours. */
export const SEVERITY_SYMBOLS: Readonly<Record<VerdictSeverity, string>> = {
  good: '✓',
  bad: '✕',
  doubt: '?',
};

export function renderHeader({
  headline,
  tone,
  explanation,
  facts,
  following,
}: PageData): HTMLElement {
  return h(
    'header',
    { class: tone },
    h(
      'h1',
      {},
      h('span', { class: 'sign', 'aria-hidden': 'true' }, SEVERITY_SYMBOLS[tone]),
      headline,
    ),
    h('p', { class: 'verdict' }, explanation),
    following === undefined
      ? undefined
      : h('p', {}, h('a', { href: following.href }, following.text)),
    ...facts.map((fact) => h('p', { class: 'fact' }, fact)),
  );
}

/** Returns undefined if the run has no violation. */
export function renderQuestionsSection({ answers: all }: PageData): HTMLElement | undefined {
  if (all.length === 0) return undefined;
  const list = h('dl', { class: 'answers' }, ...all.flatMap(renderAnswerRow));
  return section('answers', 'What went wrong', list);
}

function renderAnswerRow({
  question,
  answer,
  more,
  command,
}: QuestionAndAnswer): readonly HTMLElement[] {
  const lines = answer.map((line) => h('p', {}, line));
  if (more !== undefined) lines.at(-1)?.append(' ', h('a', { href: more.href }, more.text));
  return [
    h('dt', {}, question),
    h('dd', {}, ...lines, command === undefined ? undefined : renderCopyableCommand(command)),
  ];
}

/** Returns undefined unless the run was checked against an isolation level. */
export function renderIsolationSection({ isolationHtml }: PageData): HTMLElement | undefined {
  if (isolationHtml === undefined) return undefined;
  const part = section('isolation', 'Isolation');
  part.insertAdjacentHTML('beforeend', isolationHtml);
  return part;
}

export function renderFindingsSection({ findings: all }: PageData): HTMLElement | undefined {
  if (all.length === 0) return undefined;
  return section(
    'findings',
    'Sanity checks, thresholds and findings',
    ...all.map(renderFindingBox),
  );
}

function renderFindingBox({ title, tone, lines }: Finding): HTMLElement {
  const sign = h('span', { class: 'sign', 'aria-hidden': 'true' }, SEVERITY_SYMBOLS[tone]);
  return h(
    'div',
    { class: `finding ${tone}` },
    h('h3', {}, sign, title),
    h('ul', {}, ...lines.map((line) => h('li', {}, line))),
  );
}
