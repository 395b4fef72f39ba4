import { type RequestTemplate, toTemplateLiteral } from './request-form.ts';
import { insertExec } from './start-command.ts';

export interface StoreDescription {
  readonly read: RequestTemplate;
  readonly write: RequestTemplate;
  /** The command that starts the store; Gong fills in `{port}` and `{data}`. */
  readonly start: string | undefined;
}

const inAddress = (expression: string): string => `encodeURIComponent(${expression})`;

/** Generates a target file. The code is meant to be read and edited by the user. */
export function generateTargetFile({ read, write, start }: StoreDescription): string {
  const isInPath = write.path.includes('{value}');
  const body = write.rest ?? (isInPath ? undefined : '{value}');
  const isJson = body !== undefined && /^[[{]/.test(body) && body !== '{value}';
  const writeRequest = [
    `method: '${write.method}'`,
    `path: ${toTemplateLiteral(write.path, inAddress)}`,
    ...(body === undefined ? [] : [`body: ${generateBody(body)}`]),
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
${start === undefined ? '' : generateLaunch(start)}};

/** An error response does not prove that the operation failed, so its outcome is unknown. */
function unclear(status: number): Answer {
  return { type: 'info', error: \`status \${status}\` };
}
`;
}

function generateBody(body: string): string {
  return body === '{value}'
    ? 'JSON.stringify(value)'
    : toTemplateLiteral(body, (expression) =>
        expression === 'key' ? 'JSON.stringify(key).slice(1, -1)' : expression,
      );
}

function generateLaunch(start: string): string {
  const names = ['clientPort', 'dataDir'].filter((_, i) =>
    start.includes(['{port}', '{data}'][i] ?? ''),
  );
  const command = insertExec(start)
    .replaceAll(/[\\`]|\$\{/g, (found) => `\\${found}`)
    .replaceAll('{port}', '${clientPort}')
    .replaceAll('{data}', '${dataDir}');
  const given = names.length === 0 ? '()' : `({ ${names.join(', ')} })`;
  return `
  // Gong starts the store with this command, so it can also kill and pause it.
  launch: ${given} => ({ command: 'sh', args: ['-c', \`${command}\`] }),
`;
}
