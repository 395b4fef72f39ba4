/** An HTTP request template, such as `PUT /kv/{key} {value}` or `GET /get?key={key} .value`. */
export interface RequestTemplate {
  readonly method: string;
  readonly path: string;
  /** The body of a write, or the path of the value in a read's JSON response (`.value`). */
  readonly rest: string | undefined;
}

/** The method is empty unless the text starts with a method and a path. */
export function splitRequestTemplate(text: string): RequestTemplate {
  const [, method = '', path = '', rest] =
    /^([A-Z]+)\s+(\/\S*)(?:\s+(.+))?$/s.exec(text.trim()) ?? [];
  return { method, path, rest };
}

/** Whether the text selects a field of a JSON response, such as `.node.value`. */
export function isFieldPath(text: string): boolean {
  return /^(\.[\w$]+)+$/.test(text);
}
