"""Types a console block of the manual at a terminal, and compares the output. The block is the standard input.

A line that begins with "$ " is a command, and the lines below it must occur in its output, in that order. Numbers, units, ids and the
width of columns may differ, and "…" stands for any text. A question of the command is followed by the answer that is typed.
"""
import os
import pty
import re
import select
import subprocess
import sys
import termios

QUESTION = re.compile(r"(.*'(?:yes|no)'.*: )(\S+)")
FAILURE = re.compile(r"\d+ problems?")
SHOWS_SECRETS = re.compile(r"hexad (create|token|add-user|rotate password$|rotate --stolen|connect .*--show-password)")
VARYING = [(r"\b(?=[a-f]*\d)[0-9a-f]{8,}\b", r"\w+"), (r"\d+(?:[.:]\d+)*", r"[\d.:]+"), (r"\b[KMG]B\b", "[KMG]?B"),
           (r" +", " +"), ("…", ".*")]

# What the pages say, and what stands for it in a test.
PATHS = {"/var/lib/hexad/machine": os.environ.get("HEXAD_DIR", ""), "/var/backups/hexad": f"{os.getcwd()}/history"}


def localized(command):
    for shown, real in PATHS.items():
        command = command.replace(shown, real)
    command = re.sub(r"\b10\.0\.(?=[01]\.)", "127.0.", command)
    command = re.sub(r"\b(TOKEN|ID)\b", r'"$\1"', command)
    # The computer of a test has all addresses.
    return re.sub(r"^hexad (create|join)\b", r'\g<0> --address "$ADDRESS"', command)


def as_shown(output):
    output = re.sub(r"\x1b\[[\d;]*[A-Za-z]", "", output)
    output = re.sub(r"\r\n?", "\n", output).replace(os.environ["HEXAD_PROGRAM"], "hexad")
    for shown, real in PATHS.items():
        output = output.replace(real, shown) if real else output
    return output


def pattern_of(text):
    if not re.search("[A-Za-z]{2}", text):
        return re.escape(text)
    tokens = re.finditer("|".join(f"({shown})" for shown, _ in VARYING) + "|.", text)
    return "".join(VARYING[token.lastindex - 1][1] if token.lastindex else re.escape(token[0]) for token in tokens)


def run(command, answers):
    """Returns the exit code and the output. A question beyond the answers gets the end of the input."""
    keyboard, terminal = pty.openpty()
    settings = termios.tcgetattr(terminal)
    settings[3] &= ~termios.ECHO
    termios.tcsetattr(terminal, termios.TCSANOW, settings)
    os.write(keyboard, "".join(f"{answer}\n" for answer in answers).encode() + b"\x04")
    process = subprocess.Popen(["sh", "-c", command], stdin=terminal, stdout=terminal, stderr=terminal, env=dict(os.environ, TERM="dumb"))
    output = b""
    while True:
        has_ended = process.poll() is not None
        if select.select([keyboard], [], [], 0.05)[0]:
            output += os.read(keyboard, 65536)
        elif has_ended:
            break
    os.close(keyboard)
    os.close(terminal)
    return process.returncode, as_shown(output.decode(errors="replace"))


def play(command, lines):
    questions = [QUESTION.fullmatch(line) for line in lines]
    code, output = run(localized(command), [localized(question[2]) for question in questions if question])
    shown = f"[shows secrets]\n{output}[has shown them]" if SHOWS_SECRETS.match(command) else output
    print(f"$ {command}\n{shown}", flush=True)
    if code != (1 if any(FAILURE.fullmatch(line) for line in lines) else 0):
        sys.exit(f"The exit code is {code}.")
    for line, question in zip(lines, questions):
        if line.strip() in ("", "…"):
            continue
        found = re.search(f"^ *{pattern_of(question[1].strip())}" if question else f"^ *{pattern_of(line.strip())} *$", output, re.M)
        if not found:
            sys.exit(f"The output lacks this line of the page, or has it earlier: {line}")
        output = output[found.end():]


for step in re.split(r"^\$ ", sys.stdin.read(), flags=re.M)[1:]:
    typed, *shown_lines = step.splitlines()
    if typed.startswith("export "):
        os.environ.update(word.split("=", 1) for word in map(os.path.expandvars, typed.split()[1:]))
    else:
        play(typed, shown_lines)
