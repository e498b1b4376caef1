"""A background worker without a health check, which waits for its stop signal."""

import signal
import sys

if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    signal.pause()
