using System.Linq;
using Xunit;
using static Hexad.Histories.Anomaly;
using static Hexad.Histories.KeyModel;

namespace Hexad.Histories.Tests;

/// <summary>Histories with known verdicts, in the <see cref="Notation"/>.</summary>
public sealed class VerdictTests
{
    [Theory]
    [InlineData(Register, "0-1 r=0 | 2-3 w1 | 4-5 r=1 | 6-7 w2=1 | 8-9 r=2")]
    [InlineData(Register, "0-9 w1 | 1-8 w2 | 2-3 r=2 | 4-5 r=1")]
    [InlineData(Register, "0-1 w1 | 1-2 r=0")]
    [InlineData(Register, "0-1 w1 ? | 2-3 w2 | 4-5 r=2 | 6-7 r=1")]
    [InlineData(Register, "0-1 w1 | 2-3 w2 ! | 4-5 w3 ? | 6-7 r=1")]
    [InlineData(Counter, "0-1 w=1 | 2-3 w ? | 4-5 w=2 | 6-7 r=3")]
    [InlineData(List, "0-5 w1=2 | 1-4 w2=1 | 2-3 r=[2] | 6-7 r=[2,1]")]
    [InlineData(List, "0-1 w1 ? | 2-3 w2=1 | 4-5 r=[2] | 6-7 w3=3 | 8-9 r=[2,1,3]")]
    [InlineData(List, "0-9 w1 b:w1 | 1-2 r=[] b:r=[] | 3-4 r=[1] b:r=[1]")]
    [InlineData(Set, "0-1 w1 | 2-3 w2 | 4-5 r=[2,1]")]
    [InlineData(Deliveries, "0-1 w ? | 2-3 w8 | 4-5 r=[7,8]")]
    [InlineData(Expiring, "0-1 r=0 | 2-3 w1 | 50-51 r=1 | 110-111 r=0")]
    [InlineData(Expiring, "0-1 w1 ? | 500-501 r=0 | 600-601 r=1")]
    public void A_linearizable_history_is_clean(KeyModel model, string history)
    {
        Judgment judgment = Notation.Judge(Notation.Parse(model, history), Promise.Strict);
        Assert.Empty(judgment.Violations);
        Assert.Equal(0, judgment.LostWrites);
    }

    [Theory]
    [InlineData(LostWrite, Register, "0-1 w1 | 2-3 w2 | 4-5 r=1")]
    [InlineData(LostWrite, Register, "0-1 w1=0 | 2-3 w2=1 | 4-5 w3=1 | 6-7 r=3")]
    [InlineData(LostWrite, Counter, "0-1 w=1 | 2-3 w=2 | 4-5 w=2 | 6-7 r=2")]
    [InlineData(LostWrite, List, "0-1 w1 | 2-3 w2 | 4-5 w3 | 6-7 r=[1,3]")]
    [InlineData(LostWrite, Set, "0-1 w1 | 2-3 w2 | 4-5 r=[2]")]
    [InlineData(LostWrite, Deliveries, "0-1 w7 | 2-3 w7 | 4-5 r=[7]")]
    [InlineData(LostWrite, Expiring, "0-1 w1 | 50-51 r=0")]
    [InlineData(StaleRead, Register, "0-1 w1 | 2-3 w2 | 4-5 r=1 | 6-7 r=2")]
    [InlineData(StaleRead, Register, "0-9 w1 | 1-2 r=1 | 3-4 r=0 | 10-11 r=1")]
    [InlineData(StaleRead, Counter, "0-1 w=1 | 2-3 r=0 | 4-5 r=1")]
    [InlineData(StaleRead, List, "0-1 w1 ? | 2-3 r=[1] | 4-5 r=[] | 6-7 r=[1]")]
    [InlineData(StaleRead, Expiring, "0-1 w1 | 100-101 r=0 | 102-103 r=1")]
    [InlineData(WrongOrder, Expiring, "0-1 w1 | 200-201 r=1")]
    [InlineData(WrongOrder, List, "0-1 w1 | 2-3 w2 | 4-5 r=[2,1]")]
    [InlineData(WrongOrder, List, "0-5 w1=1 | 1-4 w2=2 | 6-7 r=[2,1]")]
    [InlineData(WrongOrder, Register, "0-5 w1=2 | 1-4 w2=1")]
    public void An_anomaly_is_found_and_named(Anomaly expected, KeyModel model, string history)
    {
        Judgment judgment = Notation.Judge(Notation.Parse(model, history), Promise.Strict);
        Violation violation = Assert.Single(judgment.Violations);
        Assert.Equal(expected, violation.Kind);
        Assert.NotEmpty(violation.Operations);
        Assert.Equal(expected == LostWrite ? 1 : 0, judgment.LostWrites);
    }

    [Theory]
    [InlineData(Duplicate, List, "0-1 w1 * | 2-3 r=[1,1] *")]
    [InlineData(Duplicate, Counter, "0-1 w=1 * | 2-3 r=2 * | 4-5 w ?")]
    [InlineData(Duplicate, Register, "0-1 w1=1 *")]
    [InlineData(Phantom, Register, "0-1 r=5 *")]
    [InlineData(Phantom, Set, "0-1 w1 ! | 2-3 r=[1] *")]
    [InlineData(Phantom, List, "0-1 r=[1] * | 2-3 w1 *")]
    [InlineData(HalfTransaction, List, "0-1 w1 b:w1 ? | 2-3 r=[1] b:r=[] *")]
    [InlineData(HalfTransaction, Set, "0-9 w1 b:w2 * | 2-3 r=[] b:r=[2] *")]
    [InlineData(BadReply, Counter, "0-1 w=0 *")]
    public void No_fault_excuses_damage(Anomaly expected, KeyModel model, string history) =>
        Assert.Equal(expected, Assert.Single(Notation.Judge(Notation.Parse(model, history), Promise.Snapshots).Violations).Kind);

    [Theory]
    [InlineData(2, List, "0-1 w1=1 | 2-3 w2=2 * | 4-5 w3=3 * | 6-7 r=[1,2,3] * | 8-9 w4=2 | 10-11 r=[1,4]")]
    [InlineData(1, List, "0-1 w1=1 * | 2-3 w2=2 * | 4-5 r=[1]")]
    [InlineData(1, List, "0-1 w1 b:w1 * | 2-3 r=[] b:r=[]")]
    [InlineData(2, Counter, "0-1 w=1 | 2-3 w=2 * | 4-5 w=3 * | 6-7 w=2 | 8-9 r=2")]
    [InlineData(2, Register, "0-1 w1 | 2-3 w2=1 * | 4-5 w3 * | 6-7 w4=1 * | 8-9 r=4")]
    [InlineData(1, Deliveries, "0-1 w7 * | 2-3 w7 | 4-5 r=[7]")]
    [InlineData(1, Expiring, "0-1 w1 * | 2-3 r=1 * | 4-5 r=0")]
    public void A_loss_within_the_promise_is_reported_with_its_size(int lost, KeyModel model, string history)
    {
        Judgment judgment = Notation.Judge(Notation.Parse(model, history), Promise.Snapshots);
        Assert.Empty(judgment.Violations);
        Assert.Equal(lost, Assert.Single(judgment.Losses).Writes);
        Assert.Equal(lost, judgment.LostWrites);
    }

    [Theory]
    [InlineData(LostWrite, "0-1 w1 | 2-3 w2 * | 4-5 r=[]")]
    [InlineData(StaleRead, "0-1 w1 * | 2-3 w2 | 4-5 r=[] | 6-7 r=[2]")]
    [InlineData(StaleRead, "0-1 w1 * | 2-3 r=[1] | 4-5 r=[]")]
    public void An_excuse_reaches_only_the_operations_that_it_covers(Anomaly expected, string history) =>
        Assert.Equal(expected, Assert.Single(Notation.Judge(Notation.Parse(List, history), Promise.Snapshots).Violations).Kind);

    [Fact]
    public void The_promise_decides_whether_an_excuse_counts()
    {
        History history = Notation.Parse(List, "0-1 w1 * | 2-3 r=[]");
        Assert.True(Notation.Judge(history, Promise.EverySecond, Fault.PowerFailure).IsClean);
        Judgment judgment = Notation.Judge(history, Promise.Always, Fault.PowerFailure);
        Assert.Contains("appendfsync always allows no loss in this fault (PowerFailure", Assert.Single(judgment.Violations).Text);
        Assert.Empty(judgment.Losses);
        Assert.All(Promise.Modes, mode => Assert.False(Notation.Judge(history, mode, Fault.Migration).IsClean));
    }

    [Theory]
    [InlineData("0-1 w1 | 50-51 r=0")]
    [InlineData("0-1 w1 | 150-151 r=1")]
    public void Expiry_is_as_exact_as_the_clocks(string text)
    {
        History history = Notation.Parse(Expiring, text);
        Assert.False(new Checker(history, Promise.Always) { ClockErrorUs = 20_000 }.Judge().IsClean);
        Assert.True(new Checker(history, Promise.Always) { ClockErrorUs = 30_000 }.Judge().IsClean);
        Assert.True(new Checker(history, Promise.Always) { ClockErrorUs = long.MaxValue }.Judge().IsClean);
    }

    [Fact]
    public void A_later_verdict_sees_the_loss_of_a_key_that_was_in_order()
    {
        var history = new History();
        var checker = new Checker(history, Promise.Always);
        Key[] keys = [new("a", List)];
        Notation.Append(history, keys, "0-1 w1 | 2-3 r=[1]");
        Assert.True(checker.Judge().IsClean);
        Notation.Append(history, keys, "4-5 r=[]");
        Assert.Equal(LostWrite, Assert.Single(checker.Judge().Violations).Kind);
    }

    [Fact]
    public void A_write_that_is_under_way_may_be_seen_until_it_is_refused()
    {
        var history = new History();
        var checker = new Checker(history, Promise.Strict);
        var key = new Key("a", Register);
        var write = new Operation(Access.Write(key, 1));
        history.Invoke(write, 0);
        Notation.Append(history, [key], "1-2 r=1");
        Assert.True(checker.Judge().IsClean);
        history.Refuse(write, 3000);
        Assert.Equal(Phantom, Assert.Single(checker.Judge().Violations).Kind);
    }

    /// <summary>Each operation overlaps with hundreds, and every third has no reply: a search over orders would not end.</summary>
    [Theory]
    [InlineData(Register)]
    [InlineData(Counter)]
    [InlineData(List)]
    public void A_long_history_of_one_key_is_judged_to_its_last_operation(KeyModel model)
    {
        const int Count = 50_000;
        var history = new History();
        var checker = new Checker(history, Promise.Strict);
        Key[] keys = [new("a", model)];
        string Write(int i) => model == Counter ? "w" : $"w{i}";
        string Result(int i) => i % 3 == 1 ? " ?" : $"={(model == Register ? i - 1 : i)}";
        Notation.Append(history, keys, string.Join('|', Enumerable.Range(1, Count).Select(i => $"{i}-{i + 500} {Write(i)}{Result(i)}")));
        Assert.True(checker.Judge().IsClean);
        Notation.Append(history, keys, $"{2 * Count}-{2 * Count} r={Count - 1}");
        Assert.Single(checker.Judge().Violations);
    }
}
