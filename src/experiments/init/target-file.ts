import type { RequestTemplate } from '../../lib/request-template.ts';
import { type StatusTemplate, toTemplateLiteral } from './request-form.ts';
import { toStringLiteral } from './config-file.ts';
import type { StarterServer } from './servers.ts';
import { generateLaunchCode } from '../../targets/start-command.ts';

export interface TargetFileInputs {
  readonly read: RequestTemplate;
  readonly write: RequestTemplate;
  /** The request that returns a node's role and term, if the store has a leader. */
  readonly status?: StatusTemplate | undefined;
  /** The command that starts a node, with placeholders. */
  readonly start: string | undefined;
  /** The number of nodes that `start` starts. Default 1. */
  readonly nodes?: number | undefined;
  readonly servers?: readonly StarterServer[];
  readonly survives?: readonly string[] | undefined;
}

const inAddress = (expression: string): string => `encodeURIComponent(${expression})`;

/** Generates a target file. The code is meant to be read and edited by the user. */
export function generateTargetFile(inputs: TargetFileInputs): string {
  const { read, write, status, start, nodes = 1, servers = [], survives } = inputs;
  const isInPath = write.path.includes('{value}');
  const body = write.rest ?? (isInPath ? undefined : '{value}');
  const isJson = body !== undefined && /^[[{]/.test(body) && body !== '{value}';
  const writeRequest = [
    `method: '${write.method}'`,
    `path: ${toTemplateLiteral(write.path, inAddress)}`,
    ...(body === undefined ? [] : [`body: ${generateRequestBodyCode(body)}`]),
    ...(isJson ? [`headers: { 'content-type': 'application/json' }`] : []),
  ];
  const fields = (read.rest?.split('.') ?? []).slice(1).map(toStringLiteral);
  const value = `decodeValue(${['answer.body', ...fields].join(', ')})`;
  return `import { type Answer, decodeValue, HttpClient, type TargetDefinition } from 'gong/target';

/** Defines how Gong talks to this store. Values are encoded as JSON. */
export const target: TargetDefinition = {
  functions: ['read', 'write'],
  promises: () => ({ consistency: 'linearizable' }),

${status === undefined ? generateReadProbe(read) : generateStatusProbe(status)}
  // Each client has one connection and sends one operation at a time. It must never retry.
  connect(url) {
    const http = new HttpClient(url, { followRedirects: true });
    return {
      async invoke({ f, key = '', value }, deadlineNs): Promise<Answer> {
        if (f === 'read') {
          const path = ${toTemplateLiteral(read.path, inAddress)};
          const answer = await http.request({ method: '${read.method}', path }, deadlineNs);
          if (answer.status === 404) return { type: 'ok', value: null };
          if (answer.status !== 200) return unclear(answer.status);
          // Unlike JSON.parse, decodeValue keeps a damaged value, which Gong then reports.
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
${survives === undefined ? '' : generateSurvivesCode(survives)}${start === undefined ? '' : `\n  nodes: ${nodes},\n${generateNodeCode(start, servers)}`}};

/** An error response does not prove that the operation failed, so its outcome is unknown. */
function unclear(status: number): Answer {
  return { type: 'info', error: \`status \${status}\` };
}
`;
}

function generateSurvivesCode(survives: readonly string[]): string {
  const kill = survives.includes('kill')
    ? "Remove 'kill' if the store keeps its data only in memory."
    : "Add 'kill' if the store must survive crashes.";
  return `
  // The faults of hunts and nightly runs. ${kill}
  // Add 'power' and 'disk' if the store syncs each write before it responds.
  survives: [${survives.map(toStringLiteral).join(', ')}],
`;
}

function generateNodeCode(start: string, servers: readonly StarterServer[]): string {
  const launch = generateLaunchCode(start, new Map(servers.map((one) => [one.role, one.variable])));
  if (servers.length === 0) return launch;
  const entries = servers.map(({ role, target, init }) => {
    const script = init === undefined ? '' : `, init: '${init}'`;
    return `    ${role}: { target: ${toStringLiteral(target)}${script} },\n`;
  });
  return `  // Gong starts these servers before the instances. The member init names a SQL script.
  uses: {
${entries.join('')}  },
${launch}`;
}

function generateRequestBodyCode(body: string): string {
  return body === '{value}'
    ? 'JSON.stringify(value)'
    : toTemplateLiteral(body, (expression) =>
        expression === 'key' ? 'JSON.stringify(key).slice(1, -1)' : expression,
      );
}

function generateReadProbe(read: RequestTemplate): string {
  return `  // The health check. Any response means that the store is up; an exception means that it is not.
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const key = 'gong-probe';
    const path = ${toTemplateLiteral(read.path, inAddress)};
    await http.request({ method: '${read.method}', path }, timeoutNs);
    return {};
  },
`;
}

function generateStatusProbe({ path, role, term }: StatusTemplate): string {
  return `  hasLeader: true,
  // The final reads go only to the leader. Remove this line if followers serve or forward reads.
  needsLeader: () => true,

  // The health check, which also reports the node's role and term.
  async probe(url, timeoutNs) {
    await using http = new HttpClient(url);
    const { status, body } = await http.request({ method: 'GET', path: ${JSON.stringify(path)} }, timeoutNs);
    if (status !== 200) return undefined;
    const state = JSON.parse(body);
    if (state${toOptionalChain(role)} === undefined) throw new Error('the status has no field ${role}');
    const isLeader = /^((state_?)?leader|primary|master|true)$/i.test(state${toOptionalChain(role)});
    return { role: isLeader ? 'leader' : 'follower', term: Number(state${toOptionalChain(term)}) };
  },
`;
}

function toOptionalChain(fields: string): string {
  return fields.replaceAll('.', '?.');
}
