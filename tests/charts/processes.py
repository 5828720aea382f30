"""Test programs, started once for each of their tests."""
import concurrent.futures
import os
import subprocess
import sys


def in_processes(command, names):
    """As many at a time as there are processors: most of the time goes into kubectl's start. Returns the exit code for them all."""
    def run_one(name):
        env = {**os.environ, "GOGC": "off"}  # helm and kubectl end before their garbage matters
        return subprocess.run([sys.executable, *command, name], env=env, capture_output=True, text=True, check=False)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        done = dict(zip(names, pool.map(run_one, names)))
    for name, process in done.items():
        print(f"{name}: {process.stderr.strip().splitlines()[-1] if process.returncode == 0 else process.stdout + process.stderr}")
    return max(process.returncode for process in done.values())
