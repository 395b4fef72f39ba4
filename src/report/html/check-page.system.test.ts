import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openBrowser, openPage } from '../../dev/testing/browser.ts';
import { auditPage } from '../../dev/testing/page-audit.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { ScratchProject } from '../../dev/testing/scratch-project.ts';

const GONG = fileURLToPath(new URL('../../cli/gong.mjs', import.meta.url));
const MARKUP = '<img src=x onerror=isHit=1>';

const WALLET = `export const model = {
  name: 'wallet',
  functions: ['deposit', 'withdraw', 'balance'],
  initial: 0,
  step(balance, { f, input }) {
    if (f === 'balance') return [{ state: balance, output: balance }];
    if (f === 'deposit') return [{ state: balance + input, output: true }];
    if (input > balance) return [{ state: balance, output: false }];
    return [{ state: balance - input, output: true }];
  },
};`;

const SEATS = `export const model = {
  name: 'seats',
  functions: ['book'],
  initial: { hall: '</script>${MARKUP}', seats: Array(500).fill(null) },
  step(state, { input: [seat, name] }) {
    if (state.seats[seat] !== null) return [{ state, output: false }];
    return [{ state: { ...state, seats: state.seats.with(seat, name) }, output: true }];
  },
};`;

type Event = readonly [type: string, process: number, f: string, value: unknown];

/** The withdrawals on lines 5 and 6 overlap, and the balance covers only one of them. */
const OVERDRAFT: readonly Event[] = [
  ['invoke', 0, 'deposit', 14],
  ['ok', 0, 'deposit', true],
  ['invoke', 2, 'balance', null],
  ['ok', 2, 'balance', 14],
  ['invoke', 0, 'withdraw', 12],
  ['invoke', 1, 'withdraw', 9],
  ['ok', 0, 'withdraw', true],
  ['ok', 1, 'withdraw', true],
];

/** Returns the rows of a panel, by their labels. */
async function readRows(page: Page, panel: string): Promise<Record<string, string>> {
  return page.evaluate(`Object.fromEntries([...document.querySelectorAll('${panel} dt')]
    .map((term) => [term.textContent, term.nextElementSibling.textContent]))`);
}

describe.runIf(await isTestDependencyAvailable('chromium'))('the page of gong check', () => {
  let project: ScratchProject;
  let browser: Browser;

  beforeAll(async () => {
    project = new ScratchProject();
    browser = await openBrowser();
  });
  afterAll(async () => {
    project[Symbol.dispose]();
    await browser.close();
  });

  /** Checks standard input, which cannot be read a second time, and returns the URL of the page. */
  function check(name: string, args: readonly string[], input: string, exit = 1): string {
    const { status, stderr } = spawnSync(
      process.execPath,
      [GONG, 'check', '-', '--explain-dir', name, '--explain-budget', '5m', ...args],
      { cwd: project.root, input, encoding: 'utf8' },
    );
    expect([status, stderr]).toEqual([exit, expect.stringContaining(`${name}/explain.html`)]);
    return pathToFileURL(path.join(project.root, name, 'explain.html')).href;
  }

  function checkModel(name: string, model: string, events: readonly Event[], exit = 1): string {
    writeFileSync(path.join(project.root, `${name}.mjs`), model);
    const lines = events.map(
      ([type, process, f, value]) => `${JSON.stringify({ type, process, f, value })}\n`,
    );
    return check(name, ['--model', `./${name}.mjs`], lines.join(''), exit);
  }

  test('the mouse and the keyboard select an operation, and the page shows its states', async () => {
    const url = checkModel('wallet', WALLET, OVERDRAFT);
    await using opened = await openPage(browser, url);
    const { page, problems } = opened;
    const selected = () => readRows(page, '.details');
    const rejected = {
      'state before': '2',
      'cannot come next': expect.stringContaining('expected false'),
    };
    expect(await selected()).toEqual(rejected);
    expect(await page.locator('g.change .state').allTextContents()).toEqual([
      'state 14 ',
      'state 2 ',
    ]);
    expect(await page.locator('.order-point').count()).toBe(3);
    expect(await readRows(page, '.explanation')).toMatchObject({
      'state before': '14',
      changes: expect.stringMatching(/^line 5 withdraw 12/),
      impossible: expect.stringMatching(/^line 6 withdraw 9/),
      possible: 'false',
    });

    await page.locator('g[data-line="1"] rect').click({ position: { x: 2, y: 8 } });
    expect(await selected()).toEqual({ 'state before': '0', 'state after': '14' });
    await page.keyboard.press('ArrowRight');
    expect(await selected()).toEqual({ 'state before': '14', 'state after': '14 (unchanged)' });
    await page.keyboard.press('ArrowDown');
    expect(await selected()).toEqual({ 'state before': '14', 'state after': '2' });
    await page.keyboard.press('ArrowDown');
    expect(await selected()).toEqual(rejected);
    await page
      .locator('.explanation')
      .getByRole('button', { name: 'Select line 5' })
      .press('Enter');
    expect(await selected()).toEqual({ 'state before': '14', 'state after': '2' });
    expect(problems).toEqual([]);
    expect(await auditPage(browser, url, 'check')).toEqual([]);
  });

  test('a linearizable history gets a page with its witness, and no explanation', async () => {
    const events: readonly Event[] = [
      ['invoke', 0, 'withdraw', 5],
      ['invoke', 1, 'deposit', 7],
      ['ok', 0, 'withdraw', true],
      ['ok', 1, 'deposit', true],
    ];
    const url = checkModel('valid', WALLET, events, 0);
    expect(readdirSync(path.join(project.root, 'valid'))).toEqual(['explain.html']);
    await using opened = await openPage(browser, url);
    const { page, problems } = opened;
    expect(await page.locator('h1').innerText()).toMatch(/^\W*LINEARIZABLE/);
    expect(await readRows(page, '.details')).toEqual({ 'state before': '0', 'state after': '7' });
    await page.locator('g[data-line="1"] rect').click({ position: { x: 2, y: 8 } });
    expect(await readRows(page, '.details')).toEqual({ 'state before': '7', 'state after': '2' });
    expect(problems).toEqual([]);
    expect(await auditPage(browser, url, 'check')).toEqual([]);
  });

  test('markup in a state stays text, and a large state is shown as its change', async () => {
    const url = checkModel('seats', SEATS, [
      ['invoke', 0, 'book', [412, MARKUP]],
      ['invoke', 1, 'book', [412, 'bob']],
      ['ok', 0, 'book', true],
      ['ok', 1, 'book', true],
    ]);
    await using opened = await openPage(browser, `${url}#line-1`);
    const { page, problems } = opened;
    expect(await readRows(page, '.details')).toMatchObject({
      change: `seats[412]: null → "${MARKUP}"`,
      'state before': expect.stringContaining(`</script>${MARKUP}`),
    });
    expect(await page.locator('g.change .state').textContent()).toContain(
      'seats[412]: null → "<img',
    );
    expect((await page.locator('.details').innerText()).length).toBeLessThan(700);
    expect(await page.locator('img').count()).toBe(0);
    expect(problems).toEqual([]);
  });

  test('a history in the format of Jepsen gets the same page, with an unknown outcome in the order', async () => {
    const events = [
      ':type :invoke, :f :write, :value 1, :process 0',
      ':type :info, :f :write, :value 1, :process 0',
      ':type :invoke, :f :read, :value nil, :process 1',
      ':type :ok, :f :read, :value 1, :process 1',
      ':type :invoke, :f :read, :value nil, :process 2',
      ':type :ok, :f :read, :value 7, :process 2',
    ];
    const url = check('jepsen', [], events.map((event) => `{${event}}\n`).join(''));
    await using opened = await openPage(browser, `${url}#line-1`);
    const { page, problems } = opened;
    expect(await page.locator('.details').innerText()).toContain('its outcome is unknown');
    expect(await readRows(page, '.details')).toMatchObject({ 'state after': '1' });
    expect(await page.locator('g.culprit').getAttribute('data-line')).toBe('5');
    expect(problems).toEqual([]);
  });
});
