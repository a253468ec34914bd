"""The applications in frameworks/, which run against a node alone and against a cluster."""

# Name, script, and what the script is told.
APPLICATIONS: list[tuple[str, ...]] = [
    ("express-session", "express-session.mjs"),
    ("keyv", "keyv.mjs"),
    ("cache-manager", "cache-manager.mjs"),
    ("rate-limit-redis", "rate-limit-redis.mjs"),
    ("rate-limiter-flexible", "rate-limiter-flexible.mjs"),
    ("redlock", "redlock.mjs"),
    ("socket.io", "socket.io.mjs"),
    ("django-redis", "django-redis.py"),
    ("flask-caching", "flask-caching.py"),
    ("celery-results", "celery-results.py"),
    ("php-sessions", "php-sessions.php"),
    ("php-sessions-locking", "php-sessions.php", "locking"),
    ("symfony-cache", "symfony-cache.php"),
    ("laravel-cache", "laravel-cache.php"),
    ("activesupport", "activesupport.rb"),
    ("rack-session", "rack-session.rb"),
    ("sidekiq", "sidekiq.rb"),
    ("celery-queue", "celery-queue.py"),
    ("laravel-queue", "laravel-queue.php"),
    ("symfony-locks-and-tags", "symfony-locks-and-tags.php"),
    ("leaderboard", "leaderboard.py"),
    ("rolling-rate-limiter", "rolling-rate-limiter.mjs"),
]
