import { assertNever } from '../../lib/assert.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { SafeHtml } from '../html/html.ts';
import {
  codeBlock,
  escapeMarkdown,
  escapeWholeMarkdown,
  markdownTable,
  truncate,
} from '../markdown.ts';
import {
  type Block,
  type Cell,
  type ResultPage,
  type ResultTable,
  toTableCell,
} from '../result-page.ts';
import { formatTable, type TableOptions } from './table.ts';

/** A paragraph may join several sentences, so it is cut later than other text. */
const PARAGRAPH_LENGTH_MAX = 2000;

/** Formats blocks for a terminal. Each line ends with a line break. */
export function formatBlocksAsText(blocks: readonly Block[], tables: TableOptions = {}): string {
  return [...blocks.filter((block) => !isOutcome(block)), ...blocks.filter(isOutcome)]
    .flatMap((block) => toTextLines(block, tables))
    .map((line) => `${line}\n`)
    .join('');
}

function toTextLines(block: Block, tables: TableOptions): readonly string[] {
  const escape = (cell: Cell): string => escapeToOneLine(textOf(cell));
  if (block === undefined || block instanceof SafeHtml) return [];
  if (typeof block === 'string') return [escape(block)];
  switch (block.type) {
    case 'table': {
      if (block.rows.length === 0) return [];
      const lines = formatTable(
        listTextRows(block).map((row) => row.map(escape)),
        tables,
      );
      return tables.indent === undefined ? [...lines, ''] : lines;
    }
    case 'heading':
      return [escape(block.title)];
    case 'list':
    case 'outcome':
      return block.items.map(escape);
    case 'notes':
      return block.notes.flatMap(([label, ...statements]) =>
        statements.map((one, i) => (i === 0 ? label : '').padEnd(block.labelWidth) + escape(one)),
      );
    case 'command':
      return [block.command].flat().map(escape);
    case 'finding': {
      const lines = block.content.flatMap((one) => toTextLines(one, tables));
      return [escape(block.title), ...lines.map((line) => `  ${line}`)];
    }
    default:
      return assertNever(block);
  }
}

/** Formats a whole page as Markdown, with a heading for each section or finding. */
export function formatPageAsMarkdown({
  headline,
  summary,
  facts = [],
  sections,
}: ResultPage): string {
  const outcome = sections.flatMap(({ content }) => content.filter(isOutcome));
  return joinParagraphs([
    `# ${escapeMarkdown(headline)}`,
    ...[summary, ...outcome, ...facts].flatMap(toParagraphs),
    ...sections.flatMap(({ title, content }) => {
      const body = content.filter((block) => !isOutcome(block)).flatMap(toParagraphs);
      const needsHeading = body.length > 0 && typeOf(content.find(Boolean)) !== 'finding';
      return needsHeading ? [`## ${escapeMarkdown(title)}`, ...body] : body;
    }),
  ]);
}

/** Formats blocks as a part of a larger document, such as a comment on a pull request. */
export function formatBlocksAsMarkdown(blocks: readonly Block[]): string {
  const ordered = [...blocks.filter(isOutcome), ...blocks.filter((block) => !isOutcome(block))];
  return joinParagraphs(ordered.flatMap(toParagraphs));
}

function toParagraphs(block: Block): readonly string[] {
  if (block === undefined || block instanceof SafeHtml) return [];
  if (typeof block === 'string')
    return [escapeLineStart(escapeWholeMarkdown(truncate(block, PARAGRAPH_LENGTH_MAX)))];
  switch (block.type) {
    case 'table': {
      const [header = [], ...rows] = listTextRows(block);
      if (rows.length === 0) return [];
      const columns = block.columns.filter(({ isHtmlOnly }) => isHtmlOnly !== true);
      const shown = rows.slice(0, block.markdownMax);
      const lines = markdownTable(header, shown, (i) => columns[i]?.isNumeric === true);
      return [lines.join('\n'), ...describeOmitted(rows.length - shown.length)];
    }
    case 'heading':
      return [`### ${escapeMarkdown(block.title)}`];
    case 'list':
      return toMarkdownList(block.items, block.markdownMax);
    case 'outcome':
      return toMarkdownList(block.items);
    case 'notes':
      return toMarkdownList(
        block.notes.map(([label, ...all]) => `${label}: ${all.map(textOf).join('; ')}`),
      );
    case 'command':
      return [codeBlock([block.command].flat(), 'sh').join('\n')];
    case 'finding':
      return [`## ${escapeMarkdown(block.title)}`, ...block.content.flatMap(toParagraphs)];
    default:
      return assertNever(block);
  }
}

function toMarkdownList(items: readonly Cell[], countMax = Infinity): readonly string[] {
  const shown = [...items.slice(0, countMax), ...describeOmitted(items.length - countMax)];
  const lines = shown.map((item) => `- ${escapeLineStart(escapeMarkdown(textOf(item)))}`);
  return lines.length === 0 ? [] : [lines.join('\n')];
}

/** At the start of a line, a store's text could be a workflow command, a heading or a list. */
function escapeLineStart(text: string): string {
  return text.trimStart().replace(/^(?=[#>:+-])|(?<=^\d+)(?=[.)] )/, '\\');
}

function listTextRows({ columns, rows }: ResultTable): readonly (readonly string[])[] {
  return [columns.map(({ title }) => title), ...rows].map((row) =>
    row.filter((_, i) => columns[i]?.isHtmlOnly !== true).map(textOf),
  );
}

function textOf(cell: Cell): string {
  const { text, content } = toTableCell(cell);
  return text ?? (typeof content === 'string' ? content : '');
}

const describeOmitted = (count: number): readonly string[] =>
  count > 0 ? [`and ${count} more`] : [];
const joinParagraphs = (paragraphs: readonly string[]): string => `${paragraphs.join('\n\n')}\n`;
const typeOf = (block: Block) => typeof block === 'object' && 'type' in block && block.type;
const isOutcome = (block: Block): boolean => typeOf(block) === 'outcome';
