// All volumes, with their instance, agent, size and state.
import { Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { inWords } from '../data/ask';
import { Store } from '../data/store';
import { isReachable, StatefulApp, Stored, storedOn, Volume, volumesOf } from '../data/volumes';
import { Hand, Name, Waiting } from '../parts/marks';
import { useAsked } from '../parts/page';
import { Column, Table } from '../parts/table';
import { to } from '../route';
import { bytes, plural } from '../words';

// An agent measures every file for its answer. So each is asked once a visit, and one after the other.
function useStored(store: Store): { stored: Map<string, Stored[]>; trouble: string; done: boolean } {
  const [state, setState] = useState({ stored: new Map<string, Stored[]>(), trouble: '', done: false });
  useEffect(() => {
    let over = false;
    const askAll = async () => {
      for (const agent of [...store.rows.agents.values()].filter(isReachable)) {
        if (over) {
          return;
        }
        await storedOn(agent.id).then(
          (all) => setState((old) => ({ ...old, stored: new Map(old.stored).set(agent.id, all) })),
          (error) => setState((old) => ({ ...old, trouble: `${agent.name}: ${inWords(error)}` })),
        );
      }
      setState((old) => ({ ...old, done: true }));
    };
    void askAll();
    return () => void (over = true);
  }, []);
  return state;
}

const columns: Column<Volume>[] = [
  { head: 'Volume', value: (one) => one.name },
  { head: 'Type', value: (one) => one.type, width: '100px', hide: true },
  { head: 'Instance', value: (one) => one.app, width: '22%', hide: true },
  { head: 'Agent', value: (one) => one.agent, width: '110px', hide: true },
  { head: 'Size', value: (one) => one.size_bytes ?? 0, width: '90px', num: true },
  { head: 'State', value: (one) => one.state, width: '110px' },
];

export function Volumes({ store }: { store: Store }) {
  const asked = useAsked<{ apps: StatefulApp[] }>('/synod/v1/volumes', 0, 5000);
  const { stored, trouble, done } = useStored(store);
  const volumes = asked.value ? volumesOf(asked.value.apps, store.rows.agents, stored) : [];
  const rows = volumes.map((row) => {
    const key = `${row.app} ${row.instance} ${row.name} ${row.agent_id} ${row.type}`;
    return { key, group: row.state === 'unavailable' ? 0 : row.app ? 1 : 2, name: key, row };
  });
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>Volumes</h1>
          {asked.value && (
            <p class="soft" role="status">
              {done ? `${plural(volumes.length, 'volume')}.` : 'Asking the agents …'}
              {trouble && ` Some sizes, and volumes without an app, are not shown (${trouble}).`}
            </p>
          )}
        </div>
      </div>
      <div class="stack">
        {!asked.value && <Waiting what="the volumes" trouble={asked.trouble} />}
        {rows.length > 0 && (
          <Table
            label="Volumes"
            columns={columns}
            rows={rows}
            stamp={() => ''}
            cells={(one) => [
              <span class="cut" title={one.name}>
                {one.name}
                <small class="only-phone">{one.app && `${one.app}.${one.instance}, `}on {one.agent}</small>
              </span>,
              one.type,
              one.app ? <Name href={to.app(one.app)}>{`${one.app}.${one.instance}`}</Name> : '-',
              <a href={to.agent(one.agent_id)}>{one.agent}</a>,
              one.size_bytes === undefined ? '-' : bytes(one.size_bytes),
              <span class={one.state === 'unavailable' ? 'trouble' : ''}>{one.state}</span>,
            ]}
          />
        )}
        <Hand>synod volume ls</Hand>
      </div>
    </Fragment>
  );
}
