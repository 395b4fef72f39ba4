// A Maelstrom node for the workload echo. It also returns every message of a peer at once.
import { createInterface } from 'node:readline';

const MESSAGES_IN_FLIGHT = 32;
let me;
let output = '';

function send(dest, body) {
  if (output === '') setImmediate(() => (process.stdout.write(output), (output = '')));
  output += `${JSON.stringify({ src: me, dest, body })}\n`;
}

const input = createInterface({ input: process.stdin });
input.on('close', () => process.exit());
input.on('line', (line) => {
  const { src, body } = JSON.parse(line);
  if (body.type === 'ping') return send(src, body);
  me ??= body.node_id;
  for (const peer of body.node_ids?.filter((id) => id !== me) ?? [])
    for (let i = 0; i < MESSAGES_IN_FLIGHT; i++) send(peer, { type: 'ping', i });
  return send(src, { type: `${body.type}_ok`, echo: body.echo, in_reply_to: body.msg_id });
});
