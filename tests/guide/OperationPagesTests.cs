using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>
/// Plays all recipes of docs/operations on the cluster of docs/start/setup.md. Between them, it brings about the
/// mishaps of which the pages speak, and checks what they promise.
/// </summary>
public sealed class OperationPagesTests : MachinesScene
{
    private const string HaProxy = "/usr/sbin/haproxy";

    /// <summary>As in docs/start/migrate.md. The services keep the TLS files and the login of the source until the cut-over.</summary>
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

    /// <summary>Each part begins with a new cluster, so that it can be repeated alone.</summary>
    private static Dictionary<string, string[]> Parts => new()
    {
        ["upkeep"] = [.. Setup, .. Upkeep],
        ["regions"] = [.. Setup, .. Users, .. SecondRegion, .. Switch, .. Recipes("disaster")],
        ["theft"] = [.. Setup, .. Users, .. Recipes("second-region", "object-storage"), .. Theft],
        ["losses"] = [.. Setup, .. Recipes("object-storage"), .. Losses, "hexad cli exists alice bob     # prints 2"],
    };

    private static string[] Setup => [.. Commands(Read(SetupPage)), .. Commands(Read("docs/start/connect.md"))];

    private static string[] Users => Recipes("security", "monitoring", "dashboard");

    private static string[] Upkeep =>
        [Import, .. Recipes("status"), .. Users, .. Recipes("upgrades", "repair"), .. Backups, .. DeletedData, .. MachinesAndSecrets];

    private static string[] Losses =>
    [
        .. TotalLoss, "grep 'single-shard yes' c/machine.conf",
        .. LostMachines, .. Recipes("division"), .. Commands(Sections("docs/start/export.md")[0]),
    ];

    private static string[] Backups =>
    [
        .. Recipes("backups"), """
        refused 'fewer than 3' hexad drain 127.0.0.2
        refused 'backup is written on' hexad drain 127.0.0.1
        refused 'must be outside' hexad backup a/inside
        """,
    ];

    // A client keeps writing. In an idle cluster, each restore would wait ten seconds for the backup to reach the present.
    private static string[] DeletedData =>
    [
        """
        seq 30 | sed 's/.*/set k& v/' | hexad cli | grep -c OK     # prints 30
        hexad cli -r -1 -i 0.2 incr visits > /dev/null &
        visitor=$!
        hexad cli set user:1 Ada
        hexad cli del user:1
        id=$(hexad cli --changes --since oldest --pattern user:1 | sed -n '$s/.*"id":"\([0-9-]*\)".*/\1/p')
        """,
        .. Recipes("recovery")[..2],
        "echo yes | " + Recipes("recovery")[2].Replace("1772370180123-9189000000001", "$id", StringComparison.Ordinal), """
        hexad cli get user:1     # prints Ada
        hexad cli flushall
        hexad cli set k1 newer
        refused 'needs a cluster without keys' hexad restore --before-flush
        """,
        Recipes("recovery")[3], """
        seq 30 | sed 's/.*/get k&/' | hexad cli | grep -cx v     # prints 29
        hexad cli get k1     # prints newer
        hexad cli get user:1     # prints Ada
        kill $visitor
        grep -c ^span history/history.txt     # prints 1
        """,
    ];

    private static string[] MachinesAndSecrets =>
    [
        .. Recipes("growing", "machines"), """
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

    private static string[] SecondRegion =>
    [
        .. Recipes("second-region"), """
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
        Recipes("switch")[2], $$"""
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
        Recipes("switch")[0], """
        balanced 1 second
        hexad service stop --dir x
        HEXAD_DIR=y hexad cli --wait 60 --wait-for OK set late followed
        hexad cli --wait 90 --wait-for followed get late
        hexad service start --dir x
        hexad status --wait 120 --dir x     # prints OK
        """,
        Recipes("switch")[1], """
        balanced 0 back
        hexad cli exists first second back     # prints 3
        kill $balancer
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
        .. Recipes("theft"), """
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
        await refused '^1 problem' hexad status
        grep "bucket's login from before the theft" said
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
        .. Recipes("total-loss"), """
        node "$application" finish "$url" old-ca.crt     # prints 20 jobs, 20 letters
        await_job
        kill $running
        hexad cli get alice     # prints 100
        hexad status --wait 120 > said
        grep 'hexad backup s3://backups/shop' said
        """,
    ];

    private static string[] LostMachines =>
    [
        "hexad backup s3://backups/shop", Recipes("lost-machines")[0], """
        timeout 120 hexad service run --dir c
        has_no_secrets c
        """,
        Recipes("lost-machines")[1],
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
        .. Setup, .. Upkeep, .. SecondRegion, .. Recipes("object-storage"), .. Theft, .. Switch, .. Recipes("disaster"), .. Losses,
        "hexad cli exists alice bob price late hello news     # prints 6",
    ]);

    [Fact, Trait("stage", "soak")]
    public void Several_shards_also_come_back_from_a_flush_and_from_the_loss_of_all_machines() => RunWithBucket(
    [
        .. ThreeShardedMachines, "hexad backup history", .. DeletedData, "hexad backup s3://backups/shop", .. TotalLoss,
        "grep 'single-shard no' c/machine.conf",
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

    private static IEnumerable<string> Pages() => Directory.GetFiles(SourceTree.PathTo("docs/operations"), "*.md")
        .Select(static file => Path.GetRelativePath(SourceTree.Root, file));

    private static string[] Recipes(params string[] pages) =>
        [.. pages.SelectMany(static page => RecipeTests.RunnableBlocks(Read($"docs/operations/{page}.md"))).Select(Noted)];

    private void RunWithBucket(string[] commands)
    {
        Assert.SkipUnless(Directory.Exists($"{Applications}/node_modules/bullmq"), "There is no BullMQ here (run scripts/prepare test)");
        Assert.SkipUnless(File.Exists(HaProxy), "HAProxy is not installed (run scripts/prepare test)");
        Run([Refused, Await, HasNoSecrets, ObjectStoragePageTests.StartBucket(), .. commands]);
    }
}
