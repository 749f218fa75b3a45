// Starts the mock daemon on a free port, and changes its scene.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

export async function mock_daemon(bin) {
    const script = fileURLToPath(new URL('mock.py', import.meta.url));
    const options = ['--port', '0', '--scene', 'healthy', ...(bin ? ['--bin', bin] : [])];
    const process = spawn('python3', ['-B', script, ...options], {
        stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [first] = await once(process.stdout, 'data');
    const url = String(first).trim();
    return {
        url,
        play: async (scene) => {
            const reply = await fetch(new URL(`scene/${scene}`, url));
            if (!reply.ok) throw new Error(`no scene ${scene}`);
        },
        end: () => process.kill(),
    };
}
