"""What has changed, according to git."""
import subprocess

RECENT_S = 12 * 3600


def git(*words: str) -> str:
    return subprocess.check_output(['git', '-c', 'core.quotePath=false', *words], text=True).strip()


def changed_files(since: str | None) -> set[str]:
    """Without `since`: what is not committed, or else the commits of the twelve hours before the last one."""
    files = git('diff', '--name-only', since or 'HEAD', '--').splitlines()
    files += git('ls-files', '--others', '--exclude-standard').splitlines()
    if not files and not since:
        begin = int(git('log', '-1', '--format=%ct')) - RECENT_S
        files = git('log', f'--max-age={begin}', '--format=', '--name-only').splitlines()
    return set(filter(None, files))


def history() -> list[set[str]]:
    """The files of each commit, without the large ones that move or reword everything."""
    commits = git('log', '-3000', '--no-renames', '--format=%x00', '--name-only').split('\0')
    return [files for commit in commits if 0 < len(files := set(commit.split())) <= 40]
