#!/usr/bin/env python3
"""embed_page.py NAME HTML CSS SCRIPT OUT.cc: one HTML document as a C++ string, synod::cli::NAME().

Its policy lets the browser run this script and no other, and ask nobody but the master that served it.
"""
import base64
import hashlib
import sys

BYTES_A_LINE = 24


def source_of(text: str) -> str:
    """As a policy names it."""
    return f"'sha256-{base64.b64encode(hashlib.sha256(text.encode()).digest()).decode()}'"


def document(html: str, style: str, script: str, draws_by_style: bool = False) -> str:
    """`draws_by_style`: a library makes styles as it goes, as the terminal's does."""
    script = script.replace('</script', '<\\/script')
    styles = "'unsafe-inline'" if draws_by_style else source_of(style)
    policy = (f"default-src 'none'; script-src {source_of(script)}; style-src {styles}; "
              "connect-src 'self'; frame-src 'self'; img-src data:; base-uri 'none'; form-action 'none'")
    return html.replace('POLICY', policy).replace('/*STYLE*/', style).replace('/*SCRIPT*/', script)


def read(path: str) -> str:
    with open(path, encoding='utf-8') as file:
        return file.read()


def main() -> None:
    name, html, style, script, out = sys.argv[1:6]
    page = document(read(html), read(style), read(script), name == 'terminal_page').encode()
    lines = ['    ' + ', '.join(str(byte) for byte in page[i:i + BYTES_A_LINE]) + ','
             for i in range(0, len(page), BYTES_A_LINE)]
    with open(out, 'w', encoding='utf-8') as file:
        file.write('// Made by tools/embed_page.py from ui/.\n#include "server/main/page.h"\n\nnamespace synod::cli {\n'
                   'namespace {\n\nconstexpr unsigned char bytes[] = {\n' + '\n'.join(lines) + '\n};\n\n'
                   f'}}  // namespace\n\nstd::string {name}() {{'
                   ' return std::string(bytes, bytes + sizeof(bytes)); }\n\n'
                   '}  // namespace synod::cli\n')


if __name__ == '__main__':
    main()
