// What has the word that was typed in its name, whatever it is.
import { Fragment, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { expectedOf, isCompleted } from '../data/kinds';
import { lives, Store } from '../data/store';
import { StatefulApp, volumesOf } from '../data/volumes';
import { compare } from '../parts/order';
import { useAsked } from '../parts/page';
import { to } from '../route';
import { plural, stateOf } from '../words';
import { wordOf } from './overview';
import { knownPaths } from './znodes';

interface Hit {
  key: string;
  name: string;
  href: string;
  said: string;
}

const shown = 40;

// What the page does not keep, and so asks for when a search begins.
interface Others {
  routes: Hit[];
  volumes: Hit[];
  paths: string[];
}

function useOthers(store: Store): Others & { hasAllPaths: boolean } {
  const routes = useAsked<{ objects: { name: string; summary: string }[] }>('/synod/v1/objects/route').value?.objects;
  const stateful = useAsked<{ apps: StatefulApp[] }>('/synod/v1/volumes').value?.apps;
  const [tree, setTree] = useState({ paths: [] as string[], isWhole: true });
  useEffect(() => void knownPaths().then(setTree), []);
  return {
    routes: (routes ?? []).map(({ name, summary }) => ({ key: name, name, href: to.objects('route'), said: summary })),
    volumes: volumesOf(stateful ?? [], store.rows.agents, new Map()).map(({ name, app, instance }) => ({
      key: `${name} ${app} ${instance}`,
      name,
      href: to.volumes,
      said: `${app}.${instance}`,
    })),
    paths: tree.paths,
    hasAllPaths: tree.isWhole,
  };
}

export function search(store: Store, text: string, others: Others = { routes: [], volumes: [], paths: [] }): [string, Hit[]][] {
  const word = text.trim().toLowerCase();
  const has = (...names: string[]) => names.some((name) => name.toLowerCase().includes(word));
  const apps = [...store.rows.apps.values()]
    .filter((app) => has(app.name, app.command ?? ''))
    .map((app) => ({
      key: app.name,
      name: app.name,
      href: to.app(app.name),
      said: isCompleted(app) ? 'completed' : `${app.running} of ${expectedOf(app)} running`,
    }));
  const tasks = [...store.rows.tasks.values()]
    .filter((task) => has(task.name, task.id))
    .sort((a, b) => Number(lives(b)) - Number(lives(a)))
    .map((task) => ({
      key: `${task.framework_id}/${task.id}`,
      name: task.name,
      href: to.task(task.framework_id, task.id),
      said: `${stateOf(task.state)}, ${task.agent}`,
    }));
  const agents = [...store.rows.agents.values()]
    .filter((agent) => has(agent.name, agent.id, agent.address))
    .map((agent) => ({ key: agent.id, name: agent.name, href: to.agent(agent.id), said: wordOf(agent) }));
  const jobs = [...store.rows.jobs.keys()]
    .filter((id) => has(id))
    .map((id) => ({ key: id, name: id, href: to.job(id), said: '' }));
  const typed = word.startsWith('/') ? [text.trim()] : [];
  const znodes = [...new Set([...typed, ...others.paths.filter((path) => has(path))])].map((path) => ({
    key: path,
    name: path,
    href: to.znode(path),
    said: typed.includes(path) ? 'open this path' : '',
  }));
  const all: [string, Hit[]][] = [
    ['Apps', apps],
    ['Jobs', jobs],
    ['Agents', agents],
    ['Tasks', tasks],
    ['Routes', others.routes.filter((hit) => has(hit.name, hit.said))],
    ['Volumes', others.volumes.filter((hit) => has(hit.name))],
    ['Znodes', znodes],
  ];
  // What begins with it comes first.
  const rank = (hit: Hit) => (hit.name.toLowerCase().startsWith(word) ? 0 : 1);
  all.slice(0, 3).forEach(([, hits]) => hits.sort((a, b) => rank(a) - rank(b) || compare(a.name, b.name)));
  return all.filter(([, hits]) => hits.length > 0);
}

export function Found({ store, text }: { store: Store; text: string }) {
  const others = useOthers(store);
  const found = search(store, text, others);
  return (
    <Fragment>
      <h1>
        {found.length === 0
          ? `No matches for “${text}”`
          : `${plural(
              found.reduce((sum, [, hits]) => sum + hits.length, 0),
              'match',
              'matches',
            )} for “${text}”`}
      </h1>
      <div class="stack hits">
        {found.map(([head, hits]) => (
          <section key={head}>
            <h2>
              {head}
              {hits.length > shown && (
                <small>
                  the first {shown} of {hits.length}
                </small>
              )}
            </h2>
            <ul class="sheet found">
              {hits.slice(0, shown).map((hit) => (
                <li class="item" key={hit.key}>
                  <a class="name" href={hit.href}>
                    {hit.name}
                  </a>
                  <span class="soft">{hit.said}</span>
                </li>
              ))}
            </ul>
          </section>
        ))}
        {!others.hasAllPaths && <p class="soft">Not all znodes were searched. Type a whole path to open it.</p>}
        <p>
          <a class="link" href={to.history(text)}>
            Search the events
          </a>
        </p>
      </div>
    </Fragment>
  );
}
