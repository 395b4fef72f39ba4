/** Whether the value of a flag such as `--target` is the path of a module, and not a built-in name. */
export function isModulePath(value: string): boolean {
  return /[/\\]|\.m?[jt]s$/i.test(value);
}
