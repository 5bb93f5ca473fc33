// What has the word that was typed in its name, whatever it is.
import { Fragment, h } from 'preact';
import { expectedOf, isCompleted } from '../data/kinds';
import { lives, Store } from '../data/store';
import { compare } from '../parts/order';
import { to } from '../route';
import { plural, stateOf } from '../words';
import { wordOf } from './overview';

interface Hit {
  key: string;
  name: string;
  href: string;
  said: string;
}

const shown = 40;

export function search(store: Store, text: string): [string, Hit[]][] {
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
  const znodes = word.startsWith('/')
    ? [{ key: text, name: text.trim(), href: to.znode(text.trim()), said: 'open this path' }]
    : [];
  const all: [string, Hit[]][] = [
    ['Apps', apps],
    ['Jobs', jobs],
    ['Agents', agents],
    ['Tasks', tasks],
    ['Znodes', znodes],
  ];
  // What begins with it comes first.
  const rank = (hit: Hit) => (hit.name.toLowerCase().startsWith(word) ? 0 : 1);
  all.slice(0, 3).forEach(([, hits]) => hits.sort((a, b) => rank(a) - rank(b) || compare(a.name, b.name)));
  return all.filter(([, hits]) => hits.length > 0);
}

export function Found({ store, text }: { store: Store; text: string }) {
  const found = search(store, text);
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
        <p>
          <a class="link" href={to.history(text)}>
            Search the events
          </a>
        </p>
      </div>
    </Fragment>
  );
}
