import { type RequestTemplate, toTemplateLiteral } from './request-form.ts';

/** A shell word: unquoted characters, escapes, quoted strings and redirections such as `2>&1`. */
const SHELL_WORD_PATTERN = String.raw`(?:[<>]&|[^\s;&|()'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\[^])*")+`;
const SHELL_SPACE_PATTERN = String.raw`(?:[ \t]|\\\n)`;
const SIMPLE_COMMAND_PATTERN = `${SHELL_WORD_PATTERN}(?:${SHELL_SPACE_PATTERN}+${SHELL_WORD_PATTERN})*`;

/** Simple commands joined by `&&`, `||`, `;` or newlines. The group is the last command. */
const COMMAND_LIST_PATTERN = new RegExp(
  String.raw`^(?:${SIMPLE_COMMAND_PATTERN}${SHELL_SPACE_PATTERN}*(?:&&|\|\||;|\n)\s*)*(${SIMPLE_COMMAND_PATTERN})$`,
);
const ENV_ASSIGNMENTS_PATTERN = new RegExp(
  String.raw`^(?:(?=[A-Za-z_]\w*=)${SHELL_WORD_PATTERN}(?:${SHELL_SPACE_PATTERN}+|$))*`,
);

/** The patterns above do not handle the quoting of here-documents and substitutions. */
const UNHANDLED_SHELL_PATTERN = /<<|\$[({]|`/;

/** Keywords and built-in commands, which `exec` cannot run. */
const SHELL_BUILTIN_PATTERN =
  /^(?:exec|eval|command|source|time|wait|exit|done|fi|esac|[.!}])?(?:\s|$)/;

export interface TargetFileInputs {
  readonly read: RequestTemplate;
  readonly write: RequestTemplate;
  /** The command that starts the store; Gong fills in `{port}` and `{data}`. */
  readonly start: string | undefined;
}

const inAddress = (expression: string): string => `encodeURIComponent(${expression})`;

/** Generates a target file. The code is meant to be read and edited by the user. */
export function generateTargetFile({ read, write, start }: TargetFileInputs): string {
  const isInPath = write.path.includes('{value}');
  const body = write.rest ?? (isInPath ? undefined : '{value}');
  const isJson = body !== undefined && /^[[{]/.test(body) && body !== '{value}';
  const writeRequest = [
    `method: '${write.method}'`,
    `path: ${toTemplateLiteral(write.path, inAddress)}`,
    ...(body === undefined ? [] : [`body: ${generateRequestBodyCode(body)}`]),
    ...(isJson ? [`headers: { 'content-type': 'application/json' }`] : []),
  ];
  const value =
    read.rest === undefined
      ? 'JSON.parse(answer.body)'
      : `JSON.parse(answer.body)${read.rest.replaceAll('.', '?.')} ?? null`;
  return `import { type Answer, HttpClient, type TargetDefinition } from 'gong/target';

/** Defines how Gong talks to this store. Values are encoded as JSON. */
export const target: TargetDefinition = {
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'linearizable' }),

  // The health check. Any response means that the store is up; an exception means that it is not.
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const key = 'gong-probe';
    const path = ${toTemplateLiteral(read.path, inAddress)};
    await http.request({ method: '${read.method}', path }, timeoutNs);
    return {};
  },

  // Each client has one connection and sends one operation at a time. It must never retry.
  connect(url) {
    const http = new HttpClient(url);
    return {
      async invoke({ f, key = '', value }, deadlineNs): Promise<Answer> {
        if (f === 'read') {
          const path = ${toTemplateLiteral(read.path, inAddress)};
          const answer = await http.request({ method: '${read.method}', path }, deadlineNs);
          if (answer.status === 404) return { type: 'ok', value: null };
          if (answer.status !== 200) return unclear(answer.status);
          return { type: 'ok', value: ${value} };
        }
        const request = {
${writeRequest.map((line) => `          ${line},`).join('\n')}
        } as const;
        const { status } = await http.request(request, deadlineNs);
        return status >= 200 && status < 300 ? { type: 'ok' } : unclear(status);
      },
      close: () => http.close(),
    };
  },
${start === undefined ? '' : generateLaunchCode(start)}};

/** An error response does not prove that the operation failed, so its outcome is unknown. */
function unclear(status: number): Answer {
  return { type: 'info', error: \`status \${status}\` };
}
`;
}

function generateRequestBodyCode(body: string): string {
  return body === '{value}'
    ? 'JSON.stringify(value)'
    : toTemplateLiteral(body, (expression) =>
        expression === 'key' ? 'JSON.stringify(key).slice(1, -1)' : expression,
      );
}

function generateLaunchCode(start: string): string {
  const names = ['clientPort', 'dataDir'].filter((_, i) =>
    start.includes(['{port}', '{data}'][i] ?? ''),
  );
  const command = prefixLastCommandWithExec(start)
    .replaceAll(/[\\`]|\$\{/g, (found) => `\\${found}`)
    .replaceAll('{port}', '${clientPort}')
    .replaceAll('{data}', '${dataDir}');
  const given = names.length === 0 ? '()' : `({ ${names.join(', ')} })`;
  return `
  // Gong starts the store with this command, so it can also kill and pause it.
  launch: ${given} => ({ command: 'sh', args: ['-c', \`${command}\`] }),
`;
}

/**
 * Inserts `exec` before the program of the last command: `cd db && LOG=debug exec ./store`. The store then
 * replaces the shell, so Gong sees the store's own exit status and can wait for a graceful stop.
 *
 * Other scripts, such as pipelines, are returned unchanged. Faults still reach the store, because Gong
 * signals the whole process group.
 */
export function prefixLastCommandWithExec(script: string): string {
  const trimmed = script.trim();
  const last = UNHANDLED_SHELL_PATTERN.test(trimmed)
    ? undefined
    : COMMAND_LIST_PATTERN.exec(trimmed)?.[1];
  const program = last?.replace(ENV_ASSIGNMENTS_PATTERN, '');
  if (program === undefined || SHELL_BUILTIN_PATTERN.test(program)) return trimmed;
  return `${trimmed.slice(0, -program.length)}exec ${program}`;
}
