// What lies in a task's sandbox.
import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { bytes, fully } from '../words';
import { Waiting } from './marks';
import { Source } from './reader';
import { useAsked } from './page';
import { plain, Table } from './table';

interface Entry {
  path: string;
  size: number;
  mtime: number;
  mode: string;
  nlink: number;
}

const read_bytes = 65_536;
const nameOf = (path: string) => path.split('/').pop() ?? path;
const isFolder = (entry: Entry) => entry.mode.startsWith('d');

// The task is named each time: whether we may the master judges by where it lies.
function atAgent({ agent, task, framework }: Source, path: string, more: Record<string, string> = {}): string {
  const query = new URLSearchParams({ ...more, task, framework }).toString();
  return `/synod/v1/agents/${encodeURIComponent(agent)}${path}?${query}`;
}

function Contents({ source, entry, close }: { source: Source; entry: Entry; close: () => void }) {
  const from = Math.max(0, entry.size - read_bytes);
  const query = { path: entry.path, offset: String(from), length: String(read_bytes) };
  const file = useAsked<{ data: string }>(atAgent(source, '/files/read', query));
  return (
    <Fragment>
      <div class="bar-of">
        <button type="button" class="link" onClick={close}>
          Back
        </button>{' '}
        <b>{nameOf(entry.path)}</b>
        <a
          class="link"
          href={atAgent(source, '/files/download', { path: entry.path })}
          download={nameOf(entry.path)}
        >
          Download
        </a>
      </div>
      {file.value ? (
        <pre tabIndex={0} aria-label={entry.path}>
          {from > 0 ? `… ${from} bytes before this\n` : ''}
          {file.value.data}
        </pre>
      ) : (
        <Waiting what="the file" trouble={file.trouble} />
      )}
    </Fragment>
  );
}

export function Files({ source }: { source: Source }) {
  const agent = useAsked<{ tasks: { id: string; framework_id: string; sandbox: string }[] }>(
    atAgent(source, '/synod/v1/agent'),
  );
  const root =
    agent.value?.tasks.find((task) => task.id === source.task && task.framework_id === source.framework)?.sandbox ?? '';
  const [folder, setFolder] = useState('');
  const [file, setFile] = useState<Entry | null>(null);
  const list = useAsked<Entry[]>(root && atAgent(source, '/files/browse', { path: root + folder }), 0, 5000);
  if (!list.value) {
    const unknown =
      agent.value && !root ? 'the agent has removed the task’s sandbox, or serves only those of running tasks' : '';
    return <Waiting what="the files" trouble={unknown || agent.trouble || list.trouble} />;
  }
  if (file) {
    return <Contents source={source} entry={file} close={() => setFile(null)} />;
  }
  const open = (entry: Entry) => (isFolder(entry) ? setFolder(`${folder}/${nameOf(entry.path)}`) : setFile(entry));
  return (
    <div class="files">
      {folder && (
        <div class="bar-of">
          <button type="button" class="link" onClick={() => setFolder(folder.replace(/\/[^/]*$/, ''))}>
            Up
          </button>{' '}
          <code>{folder}</code>
        </div>
      )}
      {list.value.length === 0 ? (
        <p class="nothing">This directory is empty.</p>
      ) : (
        <Table
          label="Files"
          columns={[
            { head: 'Name' },
            { head: 'Size', width: '100px', num: true },
            { head: 'Modified', width: '160px', num: true, hide: true },
          ]}
          rows={plain(list.value, (entry) => entry.path)}
          stamp={() => ''}
          cells={(entry) => [
            <button type="button" class="link name" onClick={() => open(entry)}>
              {nameOf(entry.path)}
              {isFolder(entry) ? '/' : ''}
            </button>,
            isFolder(entry) ? '-' : bytes(entry.size),
            fully(entry.mtime * 1000),
          ]}
        />
      )}
    </div>
  );
}
