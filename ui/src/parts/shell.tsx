// A terminal beside a task: in its container, or in its folder.
import { h } from 'preact';
import { useRef } from 'preact/hooks';
import { lacks, placeOfApp } from '../data/rights';
import { Waiting } from './marks';
import { Source } from './reader';
import { store, useAsked, whyNot } from './page';

interface Props {
  source: Source;
  name: string;
  // '' for a task of another framework.
  app: string;
  runs: boolean;
}

export function TerminalIn({ source, name, app, runs }: Props) {
  const base = `/synod/v1/agents/${encodeURIComponent(source.agent)}`;
  // For this task alone: whether we may the master judges by where it lies.
  const one = new URLSearchParams({ task: source.task, framework: source.framework }).toString();
  const agent = useAsked<{ tasks: { id: string; framework_id: string; container_id: string }[] }>(
    runs ? `${base}/synod/v1/agent?${one}` : '',
  );
  const found = agent.value?.tasks.find((task) => task.id === source.task && task.framework_id === source.framework);
  const not = (app && lacks(store.me, 'enter', placeOfApp(app))) || whyNot('read_output');
  // Once it is open it stays, and says itself why its shell has ended.
  const opened = useRef('');
  const container = (opened.current ||= (runs && !not && found?.container_id) || '');
  if (!container && (!runs || not)) {
    return <p class="nothing">{not || `No terminal: ${name} is not running.`}</p>;
  }
  if (!container) {
    return <Waiting what="the container" trouble={agent.value ? 'the agent does not know it' : agent.trouble} />;
  }
  const where = [source.agent, container, name, source.framework, source.task].map(encodeURIComponent).join('/');
  return (
    <div>
      <iframe class="terminal" title={`Terminal of ${name}`} src={`/terminal#${where}`} />
      <p class="hand pad">
        Press F6 to leave the terminal. From your own machine: <code>synod exec -it {name} -- sh</code>
      </p>
    </div>
  );
}
