// Addresses: everything that can be looked at has one, and keeps it.
import { Link } from './data/shapes';

export type Place =
  | { view: 'overview'; folder: string }
  | { view: 'app' | 'change' | 'deployment' | 'agent' | 'job' | 'terminal' | 'project' | 'ensemble'; id: string }
  // `id`: the app in the middle; '' if nobody has picked one.
  | { view: 'addresses'; id: string }
  | { view: 'objects'; kind: string }
  | { view: 'new' | 'you' | 'volumes' }
  | { view: 'task'; framework: string; id: string }
  | { view: 'agents' | 'jobs' }
  | { view: 'coordination'; path: string }
  | { view: 'history'; text: string; half: string };

export type Tab = 'overview' | 'jobs' | 'agents' | 'addresses' | 'coordination' | 'history';

const encode = (name: string) => name.split('/').map(encodeURIComponent).join('/');

export const to = {
  overview: '#/',
  // Apps without one are in the folder "/".
  folder: (name: string) => (name ? `#/in/${encode(name)}` : '#/'),
  jobs: '#/jobs',
  agents: '#/agents',
  addresses: '#/addresses',
  address: (name: string) => `#/addresses/${encode(name)}`,
  app: (name: string) => `#/apps/${encode(name)}`,
  change: (name: string) => `#/change/${encode(name)}`,
  project: (group: string) => `#/projects/${encode(group)}`,
  ensemble: (name: string) => `#/ensembles/${encode(name)}`,
  // An app.
  new: '#/new',
  you: '#/you',
  volumes: '#/volumes',
  objects: (kind: string) => `#/objects/${kind}`,
  deployment: (name: string) => `#/deployments/${encode(name)}`,
  task: (framework: string, id: string) => `#/tasks/${encodeURIComponent(framework)}/${encodeURIComponent(id)}`,
  agent: (id: string) => `#/agents/${encodeURIComponent(id)}`,
  // Of somebody who logs in there.
  terminal: (code: string) => `#/terminal/${encodeURIComponent(code)}`,
  // The scheduler takes "shop/nightly" for "shop.nightly".
  job: (id: string) => `#/jobs/${encodeURIComponent(id.replace(/^\//, '').replaceAll('/', '.'))}`,
  znode: (path: string) => `#/coordination${path === '/' ? '' : encode(path)}`,
  history: (text = '', half = '') => {
    const query = new URLSearchParams({ ...(text && { text }), ...(half && { half }) }).toString();
    return `#/history${query && `?${query}`}`;
  },
};

// Once something is done: unless somebody went elsewhere while it was.
export function goOn(from: string, next: string): void {
  if (location.hash === from) {
    location.hash = next;
  }
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

const overview: Place = { view: 'overview', folder: '' };

export function placeOf(hash: string): Place {
  const [path, query] = hash.replace(/^#\/?/, '').split(/\?(.*)/s);
  const [first, ...parts] = path.split('/').map(decode);
  const rest = parts.join('/');
  switch (first) {
    case 'in':
      return { view: 'overview', folder: rest };
    case 'apps':
      return rest ? { view: 'app', id: rest } : overview;
    case 'change':
      return rest ? { view: 'change', id: rest } : overview;
    case 'projects':
      return rest ? { view: 'project', id: rest } : overview;
    case 'ensembles':
      return rest ? { view: 'ensemble', id: rest } : overview;
    case 'new':
    case 'you':
    case 'volumes':
      return { view: first };
    case 'objects':
      return { view: 'objects', kind: rest || 'condition' };
    case 'deployments':
      return rest ? { view: 'deployment', id: rest } : overview;
    case 'terminal':
      return rest ? { view: 'terminal', id: rest } : overview;
    case 'tasks':
      return rest ? { view: 'task', framework: parts[0], id: parts.slice(1).join('/') } : overview;
    case 'agents':
      return rest ? { view: 'agent', id: rest } : { view: 'agents' };
    case 'jobs':
      return rest ? { view: 'job', id: rest } : { view: 'jobs' };
    case 'addresses':
      return { view: 'addresses', id: rest };
    case 'coordination':
      return { view: 'coordination', path: `/${rest}` };
    case 'history': {
      const asked = new URLSearchParams(query);
      return { view: 'history', text: asked.get('text') ?? '', half: asked.get('half') ?? '' };
    }
    default:
      return overview;
  }
}

export function tabOf(place: Place): Tab {
  switch (place.view) {
    case 'agent':
      return 'agents';
    case 'job':
      return 'jobs';
    case 'app':
    case 'project':
    case 'ensemble':
    case 'change':
    case 'new':
    case 'you':
    case 'objects':
    case 'volumes':
    case 'deployment':
    case 'task':
    case 'terminal':
      return 'overview';
    default:
      return place.view;
  }
}

export function linkTo(link: Link): string {
  switch (link.kind) {
    case 'app':
      // Its name may be that of an instance.
      return to.app(link.id);
    case 'deployment':
      return to.deployment(link.id);
    case 'project':
      return to.project(link.id);
    case 'agent':
    case 'node':
      return to.agent(link.id);
    case 'task':
      // Its framework may be left out: the view looks for it.
      return to.task('', link.id);
    case 'job':
      return to.job(link.id);
    case 'route':
    case 'certificate':
    case 'ensemble':
    case 'operation':
    case 'volume':
    case 'replica':
    case 'backup':
      return to.objects(link.kind);
    case 'znode':
      return to.znode(link.id);
    case 'coordinator':
      return to.znode('/');
    case 'cluster':
      return to.objects('condition');
    default:
      return to.agents;
  }
}
