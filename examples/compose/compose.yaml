services:
  store: &redis
    image: redis:7
    command: redis-server --protected-mode no --loglevel warning --hz 1
    expose: [6379]
  queue: *redis
  cache: *redis
  api:
    image: python:3.11
    command: python3 -u /app/api.py
    environment: {FIXED: "${FIXED:-}"}
    volumes: ["./app:/app:ro"]
    expose: [8080]
    depends_on: [store, queue, cache]
  e2e:
    build:
      dockerfile_inline: |
        FROM python:3.11
        RUN pip install pytest
    command: python3 -m pytest -q --tb=no --assert=plain -p no:cacheprovider
    environment: {PYTEST_DISABLE_PLUGIN_AUTOLOAD: 1}
    working_dir: /tests
    volumes: ["./tests:/tests:ro"]
    depends_on: [api]
