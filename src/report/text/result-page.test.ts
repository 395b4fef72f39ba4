import { expect, test } from 'vitest';
import { escapedHtml } from '../html/html.ts';
import { renderResultPage } from '../html/result-page.ts';
import { type Block, figureTable, type ResultPage } from '../result-page.ts';
import { formatBlocksAsMarkdown, formatBlocksAsText, formatPageAsMarkdown } from './result-page.ts';

const toPage = (content: readonly Block[]): ResultPage => ({
  headline: 'Result',
  sections: [{ id: 'all', title: 'All', content }],
});

test('every format shows the strings of every block as text', async () => {
  const text = '# <q>[a](b)\n\u001B[2Jend';
  const blocks: readonly Block[] = [
    text,
    figureTable('Figures', [text], [[text]]),
    { type: 'list', items: [text] },
    { type: 'notes', notes: [['note', text]], labelWidth: 6 },
    { type: 'finding', tone: 'bad', title: text, content: [text] },
    { type: 'outcome', tone: 'bad', title: 'Reasons', items: [text] },
  ];
  const markdown = formatPageAsMarkdown(toPage(blocks));
  expect(formatBlocksAsText(blocks).match(/\\u000a\\u001b\[2Jend/g)).toHaveLength(8);
  expect(markdown.match(/\\<q>\\\[a\\\]\(b\) /g)).toHaveLength(8);
  expect(markdown.match(/^(?:- )?# .*/gm)).toEqual(['# Result']);
  expect((await renderResultPage(toPage(blocks))).match(/&lt;q&gt;/g)).toHaveLength(8);
});

test('the outcome is last in a terminal and first in Markdown, and neither shows HTML', () => {
  const link = escapedHtml`<a href="run">run</a>`;
  const blocks: readonly Block[] = [
    'before',
    { type: 'outcome', tone: 'bad', title: 'Reasons', items: ['exit 1'] },
    link,
    { type: 'list', items: [{ content: link, text: 'results/run' }] },
  ];
  expect(formatBlocksAsText(blocks)).toBe('before\nresults/run\nexit 1\n');
  expect(formatBlocksAsMarkdown(blocks)).toBe('- exit 1\n\nbefore\n\n- results/run\n');
});

test('Markdown counts the entries that it omits', () => {
  const table = { ...figureTable('Names', ['name'], [['a'], ['b'], ['c']]), markdownMax: 1 };
  expect(formatBlocksAsMarkdown([table, { type: 'list', items: ['a', 'b'], markdownMax: 1 }])).toBe(
    '| name |\n| ---- |\n| a    |\n\nand 2 more\n\n- a\n- and 1 more\n',
  );
});
