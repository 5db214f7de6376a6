"""Types into psql on a terminal, presses Tab, and prints what psql makes of each line: complete.py ADDRESS"""
import os
import pty
import sys

pid, terminal = pty.fork()
if pid == 0:
    os.environ.update(TERM="dumb", INPUTRC="/dev/null", PSQL_HISTORY="/dev/null")
    os.execvp("psql", ["psql", "-X", "-q", "-v", "PROMPT1=ready> ", "-v", "PROMPT2=ready> ", sys.argv[1]])


def until_prompt():
    said = b""
    while not said.endswith(b"ready> "):
        said += os.read(terminal, 4096)
    return said.decode()


until_prompt()
for line in ["SELECT * FROM cus", "SELECT * FROM orders WHERE am", "INSERT INTO public.ord", "DROP INDEX orders_p", "ALTER TABLE orders DROP CONSTRAINT orders_c"]:
    os.write(terminal, line.encode() + b"\t\\r\n")  # \r throws the statement away
    print(until_prompt().splitlines()[0].removesuffix("\\r").strip())
os.write(terminal, b"\\q\n")
os.waitpid(pid, 0)
