import type { PageData, SideBySide } from '../browser/data.ts';
import type { PageBundle } from './bundle.ts';
import { Html } from './html.ts';
import { renderHtmlPage } from './shell.ts';

/** Renders a self-contained page whose script draws the embedded data. */
export function pageDocument(data: PageData | SideBySide, bundle: PageBundle): string {
  // SAFETY: history data is untrusted. Without a `<`, it cannot end the element or open a tag.
  const json = JSON.stringify(data).replaceAll('<', String.raw`\u003c`);
  const body = new Html(
    '<noscript>This page requires JavaScript. See summary.md for a text version.</noscript>\n' +
      `<script type="application/json" id="data">${json}</script>`,
  );
  return renderHtmlPage({ title: 'Gong', ...bundle, body });
}
