<?php
// Offers the calls of ../contracts.py for $FRAMEWORK, through the node at $PORT.

require 'Illuminate/Queue/autoload.php';
require 'Illuminate/Redis/autoload.php';
require 'Symfony/Component/Lock/autoload.php';

use Illuminate\Container\Container;
use Illuminate\Queue\RedisQueue;
use Illuminate\Redis\RedisManager;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

const LIFETIME_SECONDS = 600;

// Sessions report failures only as warnings and notices.
set_error_handler(fn (int $level, string $message) => throw new ErrorException($message), E_WARNING | E_NOTICE);

function laravelRedis(): RedisManager
{
    return new RedisManager(new Container(), 'phpredis', ['default' => ['host' => '127.0.0.1', 'port' => getenv('PORT')]]);
}

function symfonyLock(): array
{
    $redis = new Redis();
    $redis->connect('127.0.0.1', (int) getenv('PORT'));
    $factory = new LockFactory(new RedisStore($redis));
    return [
        'acquire' => function (string $name) use ($factory, &$lock) {
            $lock = $factory->createLock($name, LIFETIME_SECONDS, autoRelease: false);
            return $lock->acquire();
        },
        'release' => function () use (&$lock) {
            $lock->release();
        },
    ];
}

function laravelThrottle(): array
{
    $redis = laravelRedis();
    return ['hit' => fn (string $name, int $limit) => $redis->throttle($name)->allow($limit)->every(LIFETIME_SECONDS)
        ->block(0)->then(fn () => true, fn () => false)];
}

function laravelQueue(): array
{
    static $done = [];
    $queue = new RedisQueue(laravelRedis(), retryAfter: 5);
    $queue->setContainer(new Container());
    return [
        'push' => fn (string $job, bool $delayed) => $delayed ? $queue->later(0, 'record', $job) : $queue->push('record', $job),
        'work' => function () use ($queue, &$done) {
            if ($job = $queue->pop()) {
                $done[] = $job->payload()['data'];
                $job->delete();
            }
            return array_splice($done, 0);
        },
    ];
}

function sessions(): array
{
    ini_set('redis.session.locking_enabled', '1');
    ini_set('redis.session.lock_expire', '5');
    ini_set('redis.session.lock_retries', '-1');
    return ['increment' => function (string $name) {
        session_abort();
        session_id($name);
        session_start(['save_handler' => 'redis', 'save_path' => 'tcp://127.0.0.1:' . getenv('PORT'), 'use_cookies' => 0]);
        $visits = $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
        session_write_close();
        return $visits;
    }];
}

$connect = ['symfony-lock' => 'symfonyLock', 'laravel-throttle' => 'laravelThrottle', 'laravel-queue' => 'laravelQueue',
            'php-sessions' => 'sessions'][getenv('FRAMEWORK')];
while ($line = fgets(STDIN)) {
    $arguments = json_decode($line);
    $method = array_shift($arguments);
    try {
        $methods ??= $connect();
        $answer = ['result' => $methods[$method](...$arguments)];
    } catch (Throwable $error) {
        $methods = null; // Connects again, as the next web request would.
        $answer = ['error' => $error->getMessage()];
    }
    fwrite(STDOUT, json_encode($answer) . "\n");
}
