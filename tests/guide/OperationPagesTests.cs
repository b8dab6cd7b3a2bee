using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// Plays all blocks of docs/operations and docs/emergencies on the cluster of docs/start/setup.md, each on the machine that its page
/// names. Between them, it brings about the mishaps of which the pages speak, and checks what they promise.
/// </summary>
public sealed class OperationPagesTests : MachinesScene
{
    private const string HaProxy = "/usr/sbin/haproxy";

    /// <summary>As in docs/start/migrate.md. The services keep the TLS files and the login of the source until it is reopened.</summary>
    private const string Import = """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=old -keyout old.key -out old.crt
        echo 'p@ss: w/rd%' > password
        redis-server --port 6400 --tls-port 6401 --requirepass "$(cat password)" --repl-diskless-sync-delay 0 --daemonize yes \
          --tls-cert-file old.crt --tls-key-file old.key --tls-ca-cert-file old.crt --maxmemory-policy volatile-lru
        old() { hexad cli -h 127.0.0.9 -p 6400 -a "$(cat password)" "$@"; }
        old --wait 60 mset stock 1 alice 100 bob 0
        hexad cli flushall
        (echo REDIS0011 | hexad import /dev/stdin 2>&1 || true) | grep 'is a pipe'
        login='--password-file password --cacert old.crt --cert old.crt --key old.key'
        for verb in import export; do refused "is not for '127.0.0.1'" hexad $verb rediss://127.0.0.1:6401 $login --dir b; done
        hexad import rediss://127.0.0.1:6401 $login --server-name old --with-settings
        await sh -c 'cmp old.key b/secrets/import-*.key'
        rm old.key old.crt
        hexad service restart --yes
        old incr stock
        hexad import --cut-over --dir b
        hexad status --wait 60     # prints OK
        hexad import | grep CA-FILE | grep CERT-FILE | grep KEY-FILE
        hexad cli incr stock     # prints 3
        hexad cli config get maxmemory-policy     # prints volatile-lru
        old incr stock | grep NOREPLICAS
        old config set min-replicas-to-write 0
        await sh -c '! ls a/secrets b/secrets c/secrets | grep import-'
        test -z "$(grep -rl -e 'p@ss' -e 'p%40ss' a b c)"
        hexad status --wait 60     # prints OK
        hexad cli config set maxmemory-policy noeviction
        old shutdown nosave
        """;

    private const string HasNoSecrets = """
        has_no_secrets() { test -z "$(grep -rl -e 'PRIVATE KEY' -e "$(cat a/secrets/node-password)" -e "$(cat a/secrets/password)" $1)"; }
        """;

    private protected override int LimitMs => 1_800_000;

    private static string Applications => SourceTree.PathTo("tests/tools/Applications");

    private static string Python => SourceTree.PathTo(".servers/python-queues/bin");

    /// <summary>Each part begins with a new cluster, so that it can be repeated alone.</summary>
    private static Dictionary<string, string[]> Parts => new()
    {
        ["upkeep"] = [.. Setup, .. Clients, .. Upkeep],
        ["regions"] = [.. Setup, .. Users, .. SecondRegion, .. Switch, .. Disaster],
        ["theft"] = [.. Setup, "hexad add-user web", .. Users, .. Standby, .. BucketBackup, .. Theft],
        ["losses"] = [.. Setup, .. BucketBackup, .. Losses, "hexad cli exists alice bob     # prints 2"],
    };

    private static string[] Setup => Sessions(Read(SetupPage)) is [var create, var write, _, var status, var read]
        ? ["export HEXAD_DIR=$PWD/a", On('a', create), On('a', write), Joins('a', "bc"), On('a', status), On('a', read),
            MarkSecrets, WatchWithoutKeys]
        : throw new InvalidDataException($"{SetupPage} has other blocks.");

    private static string[] Clients => Sessions(Read("docs/start/connect.md")) is [var user, .. var others] ?
    [
        On('a', user), $"cp a/ca.crt .; export HEXAD_PASSWORD=$(hexad add-user web --new-password); path=$PATH; PATH={Python}:$PATH",
        .. others.Select(static block => On('a', block)), """
        PATH=$path
        redis-cli -u "redis://web:$HEXAD_PASSWORD@127.0.0.2:6378" get alice     # prints 100
        hexad clients --plain off
        """,
    ] : [];

    private static string[] Users =>
    [
        .. Recipes("security", "monitoring"), """
        view() { curl -s --cacert a/ca.crt -u viewer:a-long-password -H 'X-Requested-With: curl' "https://127.0.0.1:9121/$1"; }
        hexad cli mset shop:greeting hello secret 42
        view keys.json | grep -o '"name":"[^"]*"'     # prints "name":"shop:greeting"
        hexad cli ft.create cities schema name text
        hexad cli hset shop:1 name Lisbon
        view 'query.json?index=cities&query=lisbon' | grep -o shop:1     # prints shop:1
        hexad cli ft.dropindex cities
        """,
    ];

    private static string[] Upkeep =>
    [
        Import, .. Recipes("status"), .. Users, On('b', Block("upgrades", 0)), On('b', Block("upgrades", 1)), .. Recipes("repair"),
        .. Backups, .. DeletedData, .. MachinesAndSecrets,
    ];

    private static string[] Losses =>
    [
        .. TotalLoss, "grep 'single-shard yes' c/machine.conf", .. LostMachines, Joins('a', "hijk"), "hexad status --wait",
        .. RecipesOf("scaling", "Reshard a single shard"), "hexad cli get bob     # prints 0",
        On('a', Sessions(Read("docs/start/export.md"))[0]), """
        redis-server --port 6400 --dbfilename dump.rdb --logfile log --daemonize yes
        hexad cli -h 127.0.0.1 -p 6400 --wait 60 get bob     # prints 0
        hexad cli -h 127.0.0.1 -p 6400 shutdown nosave
        """,
    ];

    private static string[] BucketBackup => RecipesOf("backups", "Back up to a bucket");

    private static string[] Backups =>
    [
        "hexad cli set price 10", .. RecipesOf("backups", "Back up to a directory", "Verify it"), """
        refused 'fewer than 3' hexad drain 127.0.0.2
        refused 'backup is written on' hexad drain 127.0.0.1
        refused 'must be outside' hexad backup a/inside
        """,
    ];

    // A client keeps writing. In an idle cluster, each restore would wait ten seconds for the backup to reach the present.
    // Its counter starts high, since it is a conflict only if it exists after the flush and has not reached its earlier value again.
    private static string[] DeletedData =>
    [
        """
        seq 30 | sed 's/.*/set k& v/' | hexad cli | grep -c OK     # prints 30
        hexad cli set visits 1000000
        hexad cli -r -1 -i 0.2 incr visits > /dev/null &
        visitor=$!
        hexad cli set user:1 Ada
        hexad cli del user:1
        export ID=$(hexad cli --changes --since oldest --pattern user:1 | sed -n '$s/.*"id":"\([0-9-]*\)".*/\1/p')
        """,
        On('a', Step("undoing", 2)), On('a', Step("undoing", 3)), """
        hexad cli get user:1     # prints Ada
        hexad cli flushall
        hexad cli mset k1 newer visits 0
        refused 'needs a cluster without keys' hexad restore --before-flush
        """,
        On('a', Step("undoing", 0)), On('a', Step("undoing", 1)), On('a', Step("undoing", 4)), """
        seq 30 | sed 's/.*/get k&/' | hexad cli | grep -cx v     # prints 29
        hexad cli get k1     # prints newer
        hexad cli get user:1     # prints Ada
        kill $visitor
        hexad conflicts --delete --yes
        grep -c ^span history/history.txt     # prints 1
        """,
    ];

    private static string[] MachinesAndSecrets =>
    [
        .. RecipesOf("scaling", "# Scaling", "Change the memory"),
        On('c', Block("machines", 0)), On('c', Block("machines", 1)), Joins('a', "d"), "hexad status --wait",
        On('a', Block("machines", 2)), On('b', Block("machines", 3)), """
        hexad address 127.0.0.2 --dir b
        hexad status --wait 120     # prints OK
        await has_no_secrets d
        cp a/ca.crt old.crt
        hexad cli -p 6380 info server | grep run_id > run
        """,
        .. Recipes("secrets"), """
        refused 'verify' hexad cli --tls --cacert old.crt -h 127.0.0.2 ping
        hexad cli -p 6380 info server | grep run_id | cmp - run
        hexad cli set late written
        hexad cli flushall
        hexad backup --now
        hexad restore --before-flush
        hexad cli exists alice bob price late     # prints 4
        hexad status --wait 60     # prints OK
        hexad cli -p 6380 cluster facts amend set manager-backup nonsense
        refused 'is damaged' hexad backup history
        hexad cli -p 6380 cluster facts amend del manager-backup
        hexad backup history
        hexad backup off
        """,
    ];

    private static string[] Standby =>
    [
        On('a', Block("second-region", 0)), "export TOKEN=$(hexad token)", On('x', Block("second-region", 1)), Joins('x', "yz"),
        On('x', Block("second-region", 2)), "HEXAD_DIR=x hexad cli get bob     # prints 0",
    ];

    private static string[] SecondRegion =>
    [
        .. Standby, """
        HEXAD_DIR=x hexad cli --user shop --pass shop-password get shop:greeting     # prints hello
        cp a/secrets/node-password before
        hexad rotate secrets --dir y
        cmp a/secrets/node-password z/secrets/node-password
        test "$(cat before)" != "$(cat a/secrets/node-password)"
        """,
    ];

    // Machine a has the balancer's usual address. The client writes once HAProxy offers exactly the machines of the expected region.
    private static string[] Switch =>
    [
        On('a', Block("second-region", 5)), $$"""
        sed -i 's/bind 127.0.0.1:6379/bind 127.0.0.1:7379/' haproxy.cfg
        printf '\nlisten stats\n mode http\n bind 127.0.0.1:7380\n stats uri /\n stats show-legends\n' >> haproxy.cfg
        {{HaProxy}} -db -f haproxy.cfg &
        balancer=$!
        offered() { curl -s 'http://127.0.0.1:7380/;csv' | grep '^hexad,.*,UP' | grep -o '127[0-9.]*:6379' | cut -d. -f3 | tr -d '\n'; }
        offers_only() { test "$(offered)" = $1$1$1; }
        balanced() {
            await offers_only $1
            hexad cli --wait 60 --wait-for OK --tls --cacert a/ca.crt -h 127.0.0.1 -p 7379 --pass "$(cat a/secrets/password)" set $2 1
        }
        balanced 0 first
        """,
        On('x', Block("second-region", 3)), On('x', Block("second-region", 4)), """
        balanced 1 second
        hexad service stop --dir x
        HEXAD_DIR=y hexad cli --wait 60 --wait-for OK set late followed
        hexad cli --wait 90 --wait-for followed get late
        hexad service start --dir x
        hexad status --wait 120 --dir x     # prints OK
        hexad switch --yes
        balanced 0 back
        hexad cli exists first second back     # prints 3
        kill $balancer
        """,
    ];

    private static string[] Disaster =>
    [
        "kill -9 $(cat a/pid) $(cat b/pid) $(cat c/pid)", On('x', Step("disaster", 0)), """
        HEXAD_DIR=x hexad cli set hello again     # prints OK
        for machine in a b c; do hexad service start --dir $machine; done
        hexad cli --wait-for sealed cluster standby status
        """,
        On('a', Step("disaster", 1)), On('a', Step("disaster", 2)), """
        hexad switch --yes
        hexad cli get hello     # prints again
        """,
    ];

    /// <summary>Nothing that a copied directory has opened or added reads anything afterwards.</summary>
    private static string[] Theft =>
    [
        """
        hexad backup s3://backups/shop --dir c
        mkdir copy
        cp -r c/secrets c/ca.crt c/cluster-ca.crt c/machine.* copy
        token=$(hexad token --dir copy)
        hexad join "$token" --dir thief --address 127.0.0.4
        hexad status --wait 120     # prints OK
        stolen() { hexad cli -e --tls --insecure --user hexad --pass "$(cat copy/secrets/node-password)" "$@"; }
        for host in 127.0.0.2 127.0.1.2; do
            stolen -h $host acl setuser intruder on '>intruder' '~*' '&*' +@all
            stolen -h $host -p 6380 monitor > read-monitor-$host 2>&1 &
            stolen -h $host psubscribe '*' > read-messages-$host 2>&1 &
            stolen -h $host -r -1 -i 1 get news > read-keys-$host 2>&1 &
        done
        stolen -h 127.0.0.2 --changes > read-changes 2>&1 &
        announce() { # The word is also in a key, since the log of changes is printed without values.
            for dir in a x; do HEXAD_DIR=$dir hexad cli --wait 60 publish news $1; done
            hexad cli --wait 60 --wait-for OK mset news $1 news:$1 1
        }
        all_read() { announce public; grep -c public read-*; test $(grep -l public read-* | wc -l) = 7; }
        await all_read
        hexad status --wait 120     # prints OK
        kill -9 "$(cat c/pid)"
        """,
        On('a', Step("theft", 0)), """
        announce private
        HEXAD_DIR=x hexad cli --wait 60 --wait-for private get news
        for host in 127.0.0.2 127.0.1.2; do
            refused WRONGPASS stolen -h $host get news
            refused WRONGPASS hexad cli -e --tls --insecure -h $host --pass "$(cat copy/secrets/password)" get news
            refused WRONGPASS hexad cli -e --tls --insecure -h $host --user intruder --pass intruder get news
            refused verify hexad cli --tls --cacert copy/ca.crt -h $host ping
        done
        rm -r c
        refused 'hexad join' hexad join "$token" --dir c --address 127.0.0.3
        hexad join "$(hexad token)" --dir c --address 127.0.0.3
        for user in web shop prometheus viewer; do hexad add-user $user --new-password; done
        await refused '^2 problems' hexad status
        grep "bucket's credentials from before the theft" said
        cp a/secrets/backup.key .
        hexad backup --check --key-file backup.key
        await refused '^1 problem' hexad status
        hexad cli flushall
        hexad backup --now
        refused 'not in the key file' hexad restore --before-flush --key-file copy/secrets/backup.key
        hexad restore --before-flush
        hexad cli exists alice bob news     # prints 3
        test -z "$(grep -rl private read-* thief/node-1/appendonlydir)"
        export AWS_ACCESS_KEY_ID=second AWS_SECRET_ACCESS_KEY=second-secret
        hexad backup s3://backups/shop
        hexad status --wait 120     # prints OK
        """,
    ];

    /// <summary>An application runs on with its old URL and authority. The bucket has the waiting jobs after the snapshot.</summary>
    private static string[] TotalLoss =>
    [
        $"application='{Applications}/total_loss.js'", """
        hexad key-groups add mail=mail:
        url="rediss://default:$(cat a/secrets/password)@127.0.0.3:6379"
        cp a/ca.crt old-ca.crt
        node "$application" run "$url" old-ca.crt > application.log 2>&1 &
        running=$!
        await_job() { rm -f rounds; await grep -qs '^20 letters' rounds; }
        await_job
        hexad backup --now
        cp a/secrets/backup.key .
        await_job
        services=$(for file in [abcxyz]/pid; do cat $file; echo; done)
        children=$(for pid in $services; do cat /proc/$pid/task/*/children || true; done)
        kill -9 $services $children || true
        for pid in $services $children; do await test ! -e /proc/$pid; done
        rm -r [abcxyz]
        """,
        On('a', Step("total-loss", 0)), On('a', Step("total-loss", 1)), Joins('a', "bc"), """
        node "$application" finish "$url" old-ca.crt     # prints 20 jobs, 20 letters
        await_job
        kill $running
        hexad cli get alice     # prints 100
        hexad status --wait 120 > said
        grep 'hexad backup s3://backups/shop' said
        """,
        On('a', Step("total-loss", 2)),
    ];

    private static string[] LostMachines =>
    [
        "kill -9 $(cat c/pid)", "await sh -c 'hexad status | grep 127.0.0.3.*down'", On('a', Step("lost-machines", 0)),
        "export TOKEN=$(hexad token)", On('e', Step("lost-machines", 1)),
        On('e', Step("lost-machines", 2)), """
        timeout 120 hexad service run --dir c
        has_no_secrets c
        kill -9 $(cat b/pid) $(cat e/pid)
        hexad cli -p 6380 --wait-for durability_state:stopped info durability
        """,
        On('a', Step("lost-machines", 3)), Joins('a', "fg"), """
        hexad drain 127.0.0.2 --lost
        hexad drain 127.0.0.5 --lost
        hexad status --wait 120     # prints OK
        """,
    ];

    [Fact, Trait("length", "long")]
    public void Upkeep_works_as_the_pages_say() => RunWithBucket(Parts["upkeep"]);

    [Fact, Trait("length", "long")]
    public void Regions_switch_and_take_over_as_the_pages_say() => RunWithBucket(Parts["regions"]);

    [Fact, Trait("length", "long")]
    public void A_stolen_machine_is_shut_out_as_the_page_says() => RunWithBucket(Parts["theft"]);

    [Fact, Trait("length", "long")]
    public void Lost_machines_are_replaced_as_the_pages_say() => RunWithBucket(Parts["losses"]);

    // The theft comes before the switch, since a former source disconnects its clients for minutes, and the thief's must stay.
    [Fact, Trait("stage", "soak")]
    public void The_recipes_work_one_after_the_other_on_one_cluster() => RunWithBucket(
    [
        .. Setup, .. Clients, .. Upkeep, .. SecondRegion, .. BucketBackup, .. Theft,
        "hexad backup s3://backups/west --dir x", .. Switch, .. Disaster, .. Losses,
        "hexad cli exists alice bob price late hello news     # prints 6",
    ]);

    [Fact, Trait("stage", "soak")]
    public void Several_shards_also_come_back_from_a_flush_and_from_the_loss_of_all_machines() => RunWithBucket(
    [
        .. ThreeShardedMachines, "hexad backup history", .. DeletedData.Select(WithoutOutput), "hexad backup s3://backups/shop --replace",
        .. TotalLoss.Select(WithoutOutput), "grep 'single-shard no' c/machine.conf",
    ]);

    [Fact, Trait("stage", "smoke")]
    public void The_parts_have_each_recipe_of_each_page()
    {
        string script = string.Concat(Parts.Values.SelectMany(static part => part));
        Assert.DoesNotContain(Pages(), page => RecipeTests.RunnableBlocks(Read(page))
            .Any(block => !script.Contains(HashOf(block), StringComparison.Ordinal)));
    }

    [Fact, Trait("stage", "smoke")]
    public void The_pages_need_no_tool_for_clusters_by_hand() => Assert.All(
        [.. Pages(), "docs/start/migrate.md", "docs/start/export.md"],
        static page => Assert.DoesNotMatch(@"hexad (up|down|trib)\b|--cluster\b", Read(page)));

    [Fact, Trait("stage", "smoke")]
    public void The_pages_show_no_step_that_only_a_test_needs() => Assert.All(Pages(), static page =>
        Assert.DoesNotMatch(@"kill -9|--yes|--dir|--address|127\.0\.\d", string.Concat(Sessions(Read(page)))));

    private static IEnumerable<string> Pages() => ((string[])["docs/operations", "docs/emergencies"])
        .SelectMany(static folder => Directory.GetFiles(SourceTree.PathTo(folder), "*.md"))
        .Select(static file => Path.GetRelativePath(SourceTree.Root, file));

    /// <summary>Keeps only the commands and the questions of a played block, since the pages show the output of a single shard.</summary>
    private static string WithoutOutput(string commands) => Regex.Replace(commands, @"(?ms)(?<=<<'BLOCK'\n).*?(?=^BLOCK$)",
        static block => Regex.Replace(block.Value, @"(?m)^(?!\$ |.*'yes').*\n", ""));

    private static string Block(string page, int index) => Sessions(Read($"docs/operations/{page}.md"))[index];

    private static string Step(string runbook, int index) => Sessions(Read($"docs/emergencies/{runbook}.md"))[index];

    /// <summary>All blocks of these sections of a page, on the first machine.</summary>
    private static string[] RecipesOf(string page, params string[] headings) =>
        [.. headings.SelectMany(heading => Sessions(Section($"docs/operations/{page}.md", heading))).Select(static it => On('a', it))];

    /// <summary>All blocks of these pages, on the first machine.</summary>
    private static string[] Recipes(params string[] pages) =>
        [.. pages.SelectMany(static page => Sessions(Read($"docs/operations/{page}.md"))).Select(static block => On('a', block))];

    private void RunWithBucket(string[] commands)
    {
        Assert.SkipUnless(Directory.Exists($"{Applications}/node_modules/bullmq"), "There is no BullMQ here (run scripts/prepare test)");
        Assert.SkipUnless(Directory.Exists(Python), "There is no current redis-py here (run scripts/prepare test, with micromamba)");
        Assert.SkipUnless(File.Exists(HaProxy), "HAProxy is not installed (run scripts/prepare test)");
        Run([Refused, Await, HasNoSecrets, ObjectStoragePageTests.StartBucket(), .. commands]);
    }
}
