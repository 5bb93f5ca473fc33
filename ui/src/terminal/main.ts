// A terminal beside a task, in a document of its own: its library makes styles as it draws, which the console's own
// policy forbids. The address says where: #AGENT/CONTAINER/NAME/FRAMEWORK/TASK.
import { Terminal } from '@xterm/xterm';
import { Shell, Size } from '../parts/commands';
import './terminal.css';

const parts = location.hash.slice(1).split('/').map(decodeURIComponent);
const [agent = '', container = '', name = '', framework = '', task = ''] = parts;
const box = document.getElementById('terminal')!;
const dark = matchMedia('(prefers-color-scheme: dark)').matches;
const colours = dark
  ? { background: '#1b1e24', foreground: '#e6e5e1', cursor: '#ab9df2' }
  : { background: '#ffffff', foreground: '#1d2126', cursor: '#5a46b0', selectionBackground: '#c9d9d6' };
const terminal = new Terminal({
  fontSize: 13,
  fontFamily: 'ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace',
  theme: colours,
  screenReaderMode: true,
  scrollback: 5000,
});
terminal.open(box);
terminal.textarea?.setAttribute('aria-label', `Terminal of ${name}`);

// As many rows and columns as fit: what is drawn tells how large one is.
function sizeNow(): Size {
  const screen = box.querySelector<HTMLElement>('.xterm-screen');
  const width = (screen?.offsetWidth ?? 0) / terminal.cols || 8;
  const height = (screen?.offsetHeight ?? 0) / terminal.rows || 17;
  return {
    columns: Math.max(20, Math.floor((box.clientWidth - 32) / width)),
    rows: Math.max(5, Math.floor((box.clientHeight - 16) / height)),
  };
}

const first = sizeNow();
terminal.resize(first.columns, first.rows);
// null once it has ended, as at a failover of the master. Its directory and variables are gone, so the user starts the next.
let shell: Shell | null = null;
const note = (text: string) => terminal.write(`\r\n\x1b[2m${text}\x1b[0m\r\n`);

function begin(): void {
  const own: Shell = new Shell(
    `/synod/v1/agents/${encodeURIComponent(agent)}/api/v1?${new URLSearchParams({ task, framework }).toString()}`,
    container,
    (text) => terminal.write(text),
    (why) => {
      if (shell === own) {
        shell = null;
        own.close();
        note(`${why}. Press Enter for a new shell.`);
      }
    },
    { columns: terminal.cols, rows: terminal.rows },
  );
  shell = own;
}

begin();
terminal.onData((text) => {
  if (shell) {
    shell.type(text);
  } else if (text === '\r') {
    note('This is a new shell.');
    begin();
  }
});

let timer = 0;
addEventListener('resize', () => {
  clearTimeout(timer);
  timer = window.setTimeout(() => {
    const size = sizeNow();
    // It has no width while another tab is open.
    if (box.clientWidth > 0 && (size.columns !== terminal.cols || size.rows !== terminal.rows)) {
      terminal.resize(size.columns, size.rows);
      shell?.resize(size);
    }
  }, 200);
});

// Tab, Escape and Ctrl-C are the program's; F6 leads out.
terminal.attachCustomKeyEventHandler((event) => {
  if (event.key !== 'F6') {
    return true;
  }
  if (event.type === 'keydown') {
    window.parent.document.querySelector<HTMLElement>('[role=tab][aria-selected=true]')?.focus();
  }
  return false;
});
addEventListener('pagehide', () => shell?.close());
terminal.focus();
