import { button, h } from './dom.ts';

/** A command that can be copied, or selected at a click where a browser lets nobody copy. */
export function commandLine(command: string): HTMLElement {
  const code = h('code', {}, command);
  const copy = button('Copy', `Copy the command: ${command.slice(0, 80)}`, () => {
    getSelection()?.selectAllChildren(code);
    navigator.clipboard?.writeText(command).then(
      () => {
        copy.textContent = 'Copied';
      },
      () => {
        copy.textContent = 'Selected';
      },
    );
  });
  return h('div', { class: 'command' }, code, copy);
}
