import { createButton, createHtmlElement } from './dom.ts';

/** Renders a command with a copy button, which only selects it without clipboard access. */
export function renderCopyableCommand(command: string): HTMLElement {
  const code = createHtmlElement('code', {}, command);
  const copy = createButton('Copy', `Copy the command: ${command.slice(0, 80)}`, () => {
    getSelection()?.selectAllChildren(code);
    navigator.clipboard?.writeText(command).then(
      () => (copy.textContent = 'Copied'),
      () => (copy.textContent = 'Selected'),
    );
  });
  return createHtmlElement('div', { class: 'command' }, code, copy);
}
