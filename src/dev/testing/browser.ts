import { type Browser, chromium, type Page } from 'playwright-core';
import { chromiumPath } from './needs.ts';

/** A page that is open in the browser. */
export interface BrowserPageHandle extends AsyncDisposable {
  readonly page: Page;
  /** Console messages, exceptions, and requests for anything but the page itself. */
  readonly problems: readonly string[];
}

/** Launches headless Chromium. */
export async function openBrowser(): Promise<Browser> {
  // Chromium's sandbox does not work as root.
  return chromium.launch({
    executablePath: chromiumPath() ?? '',
    args: ['--no-sandbox'],
    timeout: 240_000,
  });
}

/** Opens a page, and waits until it has rendered. */
export async function openPage(browser: Browser, url: string): Promise<BrowserPageHandle> {
  const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
  // The timeout is generous because the machine may be busy.
  page.setDefaultTimeout(240_000);
  const problems: string[] = [];
  page.on('console', (message) => problems.push(`${message.type()}: ${message.text()}`));
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('request', (request) => {
    if (!request.url().startsWith(url.replace(/#.*/, '')))
      problems.push(`requested ${request.url()}`);
  });
  await page.goto(url);
  await waitForCharts(page);
  return { page, problems, [Symbol.asyncDispose]: () => page.close() };
}

/** Waits for three frames: a chart notices a new size in one frame, and is drawn in the next. */
export async function waitForCharts(page: Page): Promise<void> {
  for (let frame = 0; frame < 3; frame++)
    await page.evaluate('new Promise((done) => requestAnimationFrame(done))');
}
