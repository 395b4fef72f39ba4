import { createButton, createHtmlElement } from './dom.ts';

export function renderCopyableCommand(command: string): HTMLElement {
  return createHtmlElement('div', { class: 'command' }, createHtmlElement('code', {}, command));
}

/** Adds a button that copies a command. Without clipboard access, the button only selects it. */
export function addCopyButton(code: HTMLElement): void {
  const command = code.textContent;
  const copy = createButton('Copy', `Copy the command: ${command.slice(0, 80)}`, () => {
    getSelection()?.selectAllChildren(code);
    navigator.clipboard?.writeText(command).then(
      () => (copy.textContent = 'Copied'),
      () => (copy.textContent = 'Selected'),
    );
  });
  code.after(copy);
}
