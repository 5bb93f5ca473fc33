"""Runs inside a guest (guest.py), and runs the commands that the test sends it."""
import json
import socketserver
import subprocess

PORT = 7


class Command(socketserver.StreamRequestHandler):
    def handle(self):
        command, text = json.loads(self.rfile.readline())
        out = subprocess.run(command, input=text, capture_output=True, text=True, errors='replace')
        self.wfile.write(json.dumps([out.returncode, out.stdout, out.stderr]).encode())


if __name__ == '__main__':
    socketserver.ThreadingTCPServer(('', PORT), Command).serve_forever()
