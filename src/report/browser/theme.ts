/** Colours as the style sheet has them now, for what is drawn on a canvas. */
export function colour(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

const DARK = '(prefers-color-scheme: dark)';

export function isDark(): boolean {
  return matchMedia(DARK).matches && document.documentElement.dataset['theme'] !== 'light';
}

/** Calls back when the colours are others; paper is always light. */
export function onTheme(redraw: () => void): void {
  matchMedia(DARK).addEventListener('change', redraw);
  addEventListener('beforeprint', () => {
    document.documentElement.dataset['theme'] = 'light';
    redraw();
  });
  addEventListener('afterprint', () => {
    delete document.documentElement.dataset['theme'];
    redraw();
  });
}
