/** Returns the current value of a style sheet colour, for drawing on a canvas. */
export function readCssColourVariable(name: string): string {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

const DARK_MEDIA_QUERY = '(prefers-color-scheme: dark)';

export function isDarkTheme(): boolean {
  return (
    matchMedia(DARK_MEDIA_QUERY).matches && document.documentElement.dataset['theme'] !== 'light'
  );
}

/** Calls `redraw` when the colour scheme changes. Printing always uses the light scheme. */
export function onThemeChange(redraw: () => void): void {
  matchMedia(DARK_MEDIA_QUERY).addEventListener('change', redraw);
  addEventListener('beforeprint', () => {
    document.documentElement.dataset['theme'] = 'light';
    redraw();
  });
  addEventListener('afterprint', () => {
    delete document.documentElement.dataset['theme'];
    redraw();
  });
}
