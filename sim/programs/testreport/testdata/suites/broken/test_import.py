raise ImportError("twice")
