using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Xunit;

namespace Hexad.Replication.Tests;

public sealed class MemberLifeTests
{
    private static readonly Life First = new(1), Second = new(2);

    [Fact]
    public void Without_a_log_it_confirms_what_it_has_applied_and_stores_nothing()
    {
        MemberLife life = Begun();
        life.Confirm(At(70), default);
        Assert.Equal(At(70), life.Confirmed);
        Assert.Null(life.NextToStore(At(70), default));
        Assert.False(life.IsStored);
    }

    [Fact]
    public void With_a_synced_log_it_confirms_nothing_before_its_life_is_stored_and_then_only_what_is_synced()
    {
        MemberLife life = Begun();
        life.Confirm(At(70), Log(50) with { IsComplete = false });
        Assert.Null(life.NextToStore(At(70), Log(50) with { IsComplete = false }));
        Assert.Null(life.NextToStore(At(70), Log(50) with { Life = Second }));
        Assert.Equal(new StoredLife(First, At(50), IsFinal: false), life.NextToStore(At(70), Log(50)));
        life.Confirm(At(70), Log(50));
        Assert.False(life.HasConfirmed);
        life.Stored();
        life.Confirm(At(70), Log(60));
        Assert.Equal((true, At(60)), (life.IsStored, life.Confirmed));
    }

    [Fact]
    public void A_life_that_has_confirmed_from_memory_goes_on_until_its_new_log_is_complete()
    {
        MemberLife life = Begun();
        life.Confirm(At(10), default);
        life.Confirm(At(70), Log(0) with { IsComplete = false });
        Assert.Equal(At(70), life.Confirmed);
        life.Confirm(At(90), Log(60));
        Assert.Equal(At(70), life.Confirmed);
        Assert.Null(life.NextToStore(At(90), Log(60)));
        Assert.NotNull(life.NextToStore(At(90), Log(70)));
    }

    [Fact]
    public void A_life_from_a_shutdown_stays_stored_until_there_is_more_to_confirm()
    {
        var life = new MemberLife();
        life.Found(new StoredLife(First, At(45), IsFinal: true));
        Assert.True(life.TryResume(First, At(45), isFromLog: false));
        Assert.Null(life.NextToStore(At(45), default));
        Assert.Equal(default(StoredLife), life.NextToStore(At(46), default));
        life.Confirm(At(46), default);
        Assert.Equal(At(45), life.Confirmed);
        life.Stored();
        life.Confirm(At(46), default);
        Assert.Equal((First, At(46), false), (life.Life, life.Confirmed, life.IsStored));
    }

    [Fact]
    public void A_resumed_life_confirms_what_it_has_loaded_only_after_a_sync()
    {
        var life = new MemberLife();
        life.Found(new StoredLife(First, At(40), IsFinal: false));
        Assert.True(life.TryResume(First, At(90), isFromLog: true));
        life.Confirm(At(90), Log(0) with { Life = default });
        Assert.Equal(At(40), life.Confirmed);
        life.Confirm(At(90), Log(90));
        Assert.Equal(At(90), life.Confirmed);
    }

    [Theory]
    [InlineData("life 0000000000000001 final 40\n", 1, 40, false, true)]
    [InlineData("life 0000000000000001 final 40\n", 1, 39, true, false)]
    [InlineData("life 0000000000000001 final 40\n", 2, 40, true, false)]
    [InlineData("life 0000000000000001 synced 40\n", 1, 90, true, true)]
    [InlineData("life 0000000000000001 synced 40\n", 1, 90, false, false)]
    [InlineData("life 0000000000000001 final 4", 1, 40, true, false)]
    [InlineData("life 0000000000000001 other 40\n", 1, 40, true, false)]
    [InlineData("life 0000000000000000 final 0\n", 0, 0, true, false)]
    [InlineData("", 0, 0, true, false)]
    public void A_life_is_resumed_only_if_life_file_and_data_match(string file, ulong named, long offset, bool isFromLog, bool resumes)
    {
        var life = new MemberLife();
        life.Found(StoredLife.Parse(Encoding.ASCII.GetBytes(file)));
        Assert.Equal(resumes, life.TryResume(new Life(named), At(offset), isFromLog));
    }

    [Fact]
    public void No_crash_continues_a_life_with_less_than_it_has_confirmed()
    {
        int resumed = 0;
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var member = new ModelMember(new SeededRandom(seed));
            for (int step = 0; step < 400; step++) member.Step();
            resumed += member.Resumed;
        }

        Assert.InRange(resumed, 300, int.MaxValue);
    }

    private static ReplicationOffset At(long offset) => new(offset);

    private static LogState Log(long synced) => new(SyncsAlways: true, IsComplete: true, First, At(synced), At(synced));

    private static MemberLife Begun()
    {
        var life = new MemberLife();
        life.Begin(First);
        return life;
    }

    /// <summary>A member whose options change, whose log is rewritten, and whose life file is replaced slowly, with failures.</summary>
    private sealed class ModelMember
    {
        private readonly SeededRandom _random;
        private MemberLife _life = new();
        private StoredLife _file;
        private StoredLife? _writing;
        private (Life Life, long Offset) _logOnDisk;
        private long _applied;
        private bool _syncsAlways = true;
        private bool _isComplete;

        public ModelMember(SeededRandom random)
        {
            _random = random;
            _life.Begin(Life.Next(random));
        }

        public int Resumed { get; private set; }

        private LogState Log => new(_syncsAlways, _isComplete, _logOnDisk.Life, At(_logOnDisk.Offset), At(_logOnDisk.Offset));

        public void Step()
        {
            switch (_random.Below(24))
            {
                case < 6: _applied++; break;
                case < 10: (_logOnDisk, _isComplete) = ((_life.Life, _applied), true); break;
                case < 14: FinishWrite(); break;
                case 14: _syncsAlways = _random.Below(3) > 0; break;
                case 15: _isComplete = false; break;
                case 16 when _random.Below(4) == 0: _life.Begin(Life.Next(_random)); break;
                case 17: Restart(); break;
                case 18 when _random.Below(3) == 0: ShutDown(); break;
                default: _life.Confirm(At(_applied), Log); break;
            }

            _writing ??= _life.NextToStore(At(_applied), Log, raises: _random.Below(2) == 0);
        }

        private void FinishWrite()
        {
            if (_writing is not { } written) return;
            int outcome = _random.Below(4);
            if (outcome > 0) _file = written;
            if (outcome > 1) _life.Stored();
            _writing = null;
        }

        private void ShutDown()
        {
            _life.IsStopped = true;
            _logOnDisk = (_life.Life, _applied);
            (_file, _writing) = (_life.Last(), null);
            Life before = _life.Life;
            Restart();
            Assert.Equal(before, _life.Life);
        }

        private void Restart()
        {
            if (_writing is { } written && _random.Below(2) == 0) _file = written;
            (MemberLife old, _life, _writing, _applied, _isComplete) = (_life, new MemberLife(), null, _logOnDisk.Offset, true);
            _life.Found(StoredLife.Parse(_file.ToBytes()));
            if (!_life.TryResume(_logOnDisk.Life, At(_applied), isFromLog: true)) _life.Begin(Life.Next(_random));
            if (_life.Life != old.Life) return;
            Assert.InRange(_applied, old.Confirmed.Value, long.MaxValue);
            Resumed++;
        }
    }
}
