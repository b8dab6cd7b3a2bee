using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Client;
using Hexad.Core;
using Hexad.RandomCalls;
using Hexad.Reconciling;
using Hexad.Wire.Bus;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class KeyReconcilerTests
{
    private static readonly Dictionary<string, Policy> Policies = new()
    {
        ["plain"] = Policy.Plain,
        ["only-missing"] = Policy.OnlyMissing,
        ["merge"] = Policy.Merge,
        ["replace"] = Policy.Replace,
        ["replace-and-delete"] = Policy.ReplaceAndDelete,
        ["exact"] = Policy.Exact,
    };

    private static readonly Dictionary<string, KeyScope> Scopes = new()
    {
        ["all"] = new(KeyGroups.None),
        ["database"] = new(KeyGroups.None) { Databases = new HashSet<int> { 1 } },
        ["slots"] = new(KeyGroups.None) { Slots = SlotSet.Parse("0-8000", ',') },
        ["patterns"] = new(KeyGroups.None) { Patterns = ["key:1*"u8.ToArray(), "key:*5"u8.ToArray()] },
    };

    public static MatrixTheoryData<string, string> Cases => new(Policies.Keys, Scopes.Keys);

    [Theory, MemberData(nameof(Cases))]
    public void Stopping_after_any_batch_and_continuing_gives_what_the_policy_says(string policyName, string scopeName)
    {
        (Policy policy, KeyScope scope) = (Policies[policyName], Scopes[scopeName]);
        foreach (ulong seed in (ulong[])[1, 2, 3])
        {
            for (int batchCount = 0, stopCount = 1; stopCount > 0; batchCount++)
            {
                var scene = new Scene(policy, scope, seed);
                if (policy == Policy.Plain) scene.Target.Delete([.. scene.Target.Scan(scope)]);
                Dictionary<SourceKey, ModelValue> before = new(scene.Target.Keys);
                stopCount = scene.Attempt(batchCount) is null ? 0 : 1;
                Assert.All(before.Keys.Where(scene.IsAliveInSource), key => Assert.Contains(key, scene.Target.Keys));
                if (stopCount > 0) Assert.Null(scene.Attempt());

                Assert.Equal(TextOf(Expected(scene.Saved, before, policy, scope)), TextOf(scene.Target.Keys));
                Assert.InRange(scene.Source.Written.Count, 6, 6 + stopCount);
                Counts counts = scene.Counts;
                Assert.Equal(scene.Saved.Keys.Count(key => Has(scope, key)), counts.Written + counts.Kept + counts.Expired);
                Assert.DoesNotContain(scene.Target.Writes, key => before.TryGetValue(key, out var old) && AreSame(old, scene.Saved[key]));
            }
        }
    }

    [Theory, MemberData(nameof(Cases))]
    public void A_survey_changes_nothing_and_counts_what_will_be_written_and_deleted(string policyName, string scopeName)
    {
        var scene = new Scene(Policies[policyName] == Policy.Plain ? Policy.OnlyMissing : Policies[policyName], Scopes[scopeName], seed: 4);
        Dictionary<SourceKey, ModelValue> before = new(scene.Target.Keys);
        Assert.Null(new KeyReconciler(scene.Work).Survey(SurveyDepth.Names | SurveyDepth.Values, out Survey survey));
        Assert.Equal(TextOf(before), TextOf(scene.Target.Keys));

        Assert.Null(scene.Attempt());
        Assert.Equal(survey.Missing.Count + survey.Different.Count, scene.Target.Writes.Count);
        long deletedCount = before.Keys.Except(scene.Target.Keys.Keys).Count();
        Assert.Equal(scene.Work.Policy.OnlyInTarget == Act.Delete ? survey.Surplus.Count : 0, deletedCount);
    }

    [Fact]
    public void No_key_is_changed_that_the_plan_has_not_shown()
    {
        var scene = new Scene(Policy.ReplaceAndDelete, Scopes["all"], seed: 5);
        new KeyReconciler(scene.Work).Survey(SurveyDepth.Names | SurveyDepth.Values, out Survey survey);
        scene.Work = scene.Work with { Planned = survey.ToPlan() };
        SourceKey equal = scene.Saved.Keys.First(key =>
            scene.IsAliveInSource(key) && scene.Target.Keys.TryGetValue(key, out ModelValue it) && AreSame(it, scene.Saved[key]));
        SourceKey[] later = [equal, KeyOf(0, "later")];
        foreach (SourceKey key in later) scene.Target.Keys[key] = new("newer");
        Assert.Null(scene.Attempt());
        Assert.All(later, key => Assert.Equal(new("newer"), scene.Target.Keys[key]));
    }

    [Fact]
    public void A_plain_policy_refuses_a_target_with_any_key_before_it_writes()
    {
        var scene = new Scene(Policy.Plain, Scopes["all"], seed: 6);
        scene.Target.Keys.Clear();
        scene.Target.Keys[KeyOf(1, "unrelated")] = new("a");
        Assert.Equal(FailureKind.KeyExists, scene.Attempt()?.Kind);
        Assert.Empty(scene.Target.Writes);
    }

    [Fact]
    public void A_source_that_is_damaged_anywhere_costs_no_key()
    {
        var scene = new Scene(Policy.Exact, Scopes["all"], seed: 7);
        string before = TextOf(scene.Target.Keys);
        scene.Source.Damaged = (1, ModelSource.PartCount - 1);
        Assert.Equal(FailureKind.Unreadable, scene.Attempt()?.Kind);
        Assert.Equal(before, TextOf(scene.Target.Keys));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_cursor_does_not_count_after_lost_writes_or_for_other_parts(bool losesWrites)
    {
        var scene = new Scene(Policy.OnlyMissing, Scopes["all"], seed: 8);
        Assert.Null(scene.Attempt());
        if (losesWrites) scene.Target.History = "second";
        else scene.Source.Identity = "other";
        scene.Target.Keys.Clear();
        Assert.Null(scene.Attempt());
        Assert.Equal(scene.Saved.Keys.Count(scene.IsAliveInSource), scene.Target.Keys.Count);
    }

    [Theory]
    [InlineData("only-missing")]
    [InlineData("merge")]
    [InlineData("replace")]
    [InlineData("exact")]
    public void Each_policy_stops_before_a_shard_evicts(string policyName)
    {
        var scene = new Scene(Policies[policyName], Scopes["all"], seed: 9);
        scene.Target.Keys.Clear();
        scene.Target.LimitBytes = 1500;
        new KeyReconciler(scene.Work).Survey(SurveyDepth.Values, out Survey survey);
        Assert.Equal((FailureKind.WouldEvict, FailureKind.WouldEvict), (survey.LackOfRoom?.Kind, scene.Attempt()?.Kind));
        scene.Target.LimitBytes = 30 << 20;
        Assert.Null(scene.Attempt());
    }

    [Fact]
    public void A_survey_finds_that_a_full_shard_cannot_take_a_value_of_the_same_size()
    {
        var scene = new Scene(Policy.Replace, Scopes["all"], seed: 11);
        scene.Saved.Clear();
        scene.Target.Keys.Clear();
        (scene.Saved[KeyOf(0, "key")], scene.Target.Keys[KeyOf(0, "key")], scene.Target.LimitBytes) = (new("old"), new("new"), 100);
        new KeyReconciler(scene.Work).Survey(SurveyDepth.Values, out Survey survey);
        Assert.Equal((FailureKind.WouldEvict, FailureKind.WouldEvict), (survey.LackOfRoom?.Kind, scene.Attempt()?.Kind));
    }

    [Fact]
    public void A_key_that_a_client_creates_after_its_comparison_is_kept_in_both_versions()
    {
        var scene = new Scene(Policy.Merge, Scopes["all"], seed: 10);
        SourceKey key = KeyOf(0, "large");
        scene.Saved.Clear();
        scene.Saved[key] = new("Lold");
        scene.Target.BeforeBatch = () => scene.Target.Keys[key] = new("new");
        Assert.Null(scene.Attempt());
        Assert.Equal([new("new"), new("Lold")], (ModelValue[])[scene.Target.Keys[key], scene.Target.Keys[ModelSource.CopyOf(key)]]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("yes")]
    [InlineData("a b 1 2 3")]
    [InlineData("a b 1 -2 3 4")]
    [InlineData("a b 1 99999999999 3 4")]
    public void Other_text_is_no_cursor(string text) => Assert.Null(Cursor.Parse(text));

    private static SourceKey KeyOf(int database, string name) => new(database, Encoding.ASCII.GetBytes(name));

    private static bool Has(KeyScope scope, SourceKey key) => scope.HasDatabase(key.Database) && scope.HasKey(key.Name);

    private static bool HasExpired(ModelValue value) => value.DeadlineMs is >= 0 and <= ModelTarget.NowMs;

    // A value without a payload cannot be compared.
    private static bool AreSame(ModelValue a, ModelValue b) =>
        a.Meaning == b.Meaning && a.DeadlineMs == b.DeadlineMs && a.Payload.Length > 0;

    private static string TextOf(Dictionary<SourceKey, ModelValue> keys) =>
        string.Join('\n', keys.Select(static it => $"{it.Key} {it.Value.Meaning} {it.Value.DeadlineMs}").Order(StringComparer.Ordinal));

    private static Dictionary<SourceKey, ModelValue> Expected(
        Dictionary<SourceKey, ModelValue> saved, Dictionary<SourceKey, ModelValue> before, Policy policy, KeyScope scope)
    {
        Dictionary<SourceKey, ModelValue> after = new(before);
        foreach (SourceKey key in saved.Keys.Union(before.Keys).Where(key => Has(scope, key)))
        {
            Act act = !saved.TryGetValue(key, out ModelValue value) ? policy.OnlyInTarget
                : HasExpired(value) ? policy.ExpiredInSource
                : !before.TryGetValue(key, out ModelValue present) ? Act.Write
                : policy.Different == Act.KeepBoth && AreSame(value, present with { DeadlineMs = value.DeadlineMs }) ? Act.Leave
                : policy.Different;
            if (act == Act.Write) after[key] = value;
            if (act == Act.KeepBoth) after[ModelSource.CopyOf(key)] = value;
            if (act == Act.Delete) after.Remove(key);
        }

        return after;
    }

    /// <summary>Random keys in two databases: with and without deadlines, expired, equal, reordered, different, and on one side.</summary>
    private sealed class Scene
    {
        private static readonly string[] Letters = ["abc", "abc", "cba", "xyz", "abcd", "Lab", "Lba", "Lxy"];
        private static readonly long[] Deadlines = [-1, -1, -1, 0, ModelTarget.NowMs, 5000, 6000];

        private Cursor? _cursor;
        private bool _hasBegun;

        public Scene(Policy policy, KeyScope scope, ulong seed)
        {
            var random = new SeededRandom(seed);
            Target = new ModelTarget([]);
            for (int i = 0; i < 120; i++)
            {
                SourceKey key = KeyOf(i % 2, $"key:{i / 2}");
                ModelValue value = new(random.Pick(Letters), random.Pick(Deadlines));
                if (random.Percent(85)) Saved[key] = value;
                ModelValue present = random.Percent(40) ? value : new(random.Pick(Letters), random.Pick(Deadlines));
                if (random.Percent(seed % 2 == 0 ? 70 : 30) && !HasExpired(present)) Target.Keys[key] = present;
            }

            // Its comparison fails, so only a policy that never compares it with itself has a single outcome.
            if (policy.Different != Act.KeepBoth && policy.Different != Act.Refuse) Saved[KeyOf(1, "key:105")] = new("Huge");
            Source = new ModelSource(Saved, Target);
            Work = new(Source, Target, scope, policy, new Budget(16 << 10, static () => throw new InvalidOperationException("No file")));
        }

        public Dictionary<SourceKey, ModelValue> Saved { get; } = [];

        public ModelSource Source { get; }

        public ModelTarget Target { get; }

        public Reconciliation Work { get; set; }

        public Counts Counts { get; private set; } = new();

        public bool IsAliveInSource(SourceKey key) => Saved.TryGetValue(key, out ModelValue value) && !HasExpired(value);

        /// <summary>Runs all steps from the stored cursor, and is interrupted after a number of batches.</summary>
        public Failure? Attempt(int batchCount = int.MaxValue)
        {
            var engine = new KeyReconciler(Work with
            {
                BeforeWrite = BeforeBatch,
                BeforeDelete = BeforeBatch,
                AfterPart = cursor => _cursor = Cursor.Parse(cursor.Encode()),
            });
            Counts = engine.Counts;
            Failure? failure = _cursor is not null ? engine.ContinueAt(_cursor) : _hasBegun ? null : engine.Check();
            _hasBegun = true;
            if (!engine.Continues) failure ??= engine.Survey(SurveyDepth.Names, out Survey survey) ?? engine.Delete(survey);
            return failure ?? engine.Write(0) ?? engine.Write(1);

            void BeforeBatch()
            {
                if (batchCount-- == 0) throw new FailureException(new(FailureKind.Interrupted, "stopped"));
            }
        }
    }
}
