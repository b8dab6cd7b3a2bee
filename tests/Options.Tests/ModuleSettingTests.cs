using System;
using Xunit;

namespace Hexad.Options.Tests;

/// <summary>The settings of the modules whose commands Hexad has itself.</summary>
public sealed class ModuleSettingTests
{
    private const string Bloom = "loadmodule /opt/redisbloom.so INITIAL_SIZE 20000 error_rate 0.0001 CF_MAX_EXPANSIONS 5\n";
    private const string Series = "loadmodule redistimeseries.so RETENTION_POLICY 1000\n";

    [Theory]
    [InlineData(Bloom, "")]
    [InlineData("", "--loadmodule rebloom.so INITIAL_SIZE 20000 ERROR_RATE 0.0001 --port 1")]
    [InlineData("bf-initial-size 7\nloadmodule redisbloom.so bf-initial-size 20000 bf-error-rate 0.0001", "")]
    [InlineData("loadmodule libvalkey_bloom.so bloom-capacity 20000 bloom-fp-rate 0.0001", "")]
    [InlineData("bf.bloom-capacity 20000\nbf.bloom-fp-rate 0.0001\nloadmodule libvalkey_bloom.so", "")]
    [InlineData("loadmodule redisbloom.so INITIAL_SIZE 5\n", "--loadmodule rebloom.so INITIAL_SIZE 20000 ERROR_RATE 0.0001")]
    public void They_set_options_which_a_rewritten_file_keeps(string file, string arguments)
    {
        ConfigLoader loader = Load(file, arguments);
        Assert.DoesNotContain(loader.Warnings, static warning => warning.Contains("no effect", StringComparison.Ordinal));
        foreach (NodeOptions options in new[] { loader.Options, Load(ConfigRewriter.Rewrite(file, loader.Options, null)).Options })
            Assert.Equal((20_000, 0.0001), (options.BloomCapacity, options.BloomErrorRate.Value));
    }

    [Theory]
    [InlineData(Bloom)]
    [InlineData("bf-initial-size 7\n" + Bloom)]
    [InlineData("bf-initial-size 7\nbf.bloom-capacity 20000\n")]
    public void An_option_that_is_set_back_to_its_default_is_written_after_them(string file)
    {
        NodeOptions options = Load(file).Options;
        options.BloomCapacity = new NodeOptions().BloomCapacity;
        string rewritten = ConfigRewriter.Rewrite(file, options, null);
        Assert.Equal(options.BloomCapacity, Load(rewritten).Options.BloomCapacity);
        Assert.Equal(rewritten, ConfigRewriter.Rewrite(rewritten, Load(rewritten).Options, null));
    }

    [Fact]
    public void A_rewrite_does_not_repeat_what_they_set()
    {
        NodeOptions options = Load(Bloom).Options;
        Assert.Equal(5, options.CuckooMaxTables);
        Assert.Equal(Bloom, ConfigRewriter.Rewrite(Bloom, options, null));
    }

    [Theory]
    [InlineData("redisbloom.so bloom-tightening-ratio 0.5 INITIAL_SIZE 9", "bloom-tightening-ratio", 9)]
    [InlineData("redisbloom.so INITIAL_SIZE 9 port 1", "port", 9)]
    [InlineData("redisbloom.so INITIAL_SIZE 9 ERROR_RATE", "ERROR_RATE", 9)]
    [InlineData("redisbloom.so INITIAL_SIZE many", "INITIAL_SIZE", 100)]
    [InlineData("rejson.so max-depth 5", "max-depth", 100)]
    public void One_without_effect_gets_a_warning_by_name(string module, string name, int capacity)
    {
        ConfigLoader loader = Load("loadmodule " + module);
        Assert.StartsWith($"Argument '{name}' of module", Assert.Single(loader.Warnings, static warning =>
            warning.Contains("has no effect", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.Equal((capacity, 6379), (loader.Options.BloomCapacity, loader.Options.Port));
    }

    [Fact]
    public void The_arguments_of_another_module_set_nothing()
    {
        ConfigLoader loader = Load("loadmodule /opt/bloom/redisgears.so INITIAL_SIZE 5");
        Assert.Contains("does not support modules", Assert.Single(loader.Warnings), StringComparison.Ordinal);
        Assert.Equal(100, loader.Options.BloomCapacity);
    }

    [Theory]
    [InlineData("ts-retention-policy 30\n" + Series, "", 30)]
    [InlineData(Series + "ts-retention-policy 30\n", "", 30)]
    [InlineData("ts-retention-policy 0\n" + Series, "", 0)]
    [InlineData("ts-retention-policy 30\n", "--loadmodule redistimeseries.so RETENTION_POLICY 1000", 30)]
    public void An_option_of_series_wins_in_any_order_with_a_warning(string file, string arguments, int retention)
    {
        ConfigLoader loader = Load(file, arguments);
        OptionRow row = NodeOptions.Find("ts-retention-policy")!;
        foreach (NodeOptions options in new[] { loader.Options, Load(ConfigRewriter.Rewrite(file, loader.Options, null)).Options })
            Assert.Equal($"{retention}", options.GetText(row));
        Assert.Contains("Argument 'RETENTION_POLICY' of module 'redistimeseries.so' conflicts with option 'ts-retention-policy': "
            + $"'{retention}' is used, and not '1000'.", loader.Warnings);
    }

    [Theory]
    [InlineData("bf-initial-size 7\n" + Bloom, 20_000, 7)]
    [InlineData(Bloom + "bf-initial-size 7\n", 7, 20_000)]
    public void For_filters_the_later_line_wins_with_a_warning(string file, int used, int other)
    {
        ConfigLoader loader = Load(file);
        Assert.Equal(used, loader.Options.BloomCapacity);
        Assert.Contains("Argument 'INITIAL_SIZE' of module '/opt/redisbloom.so' conflicts with option 'bf-initial-size': "
            + $"'{used}' is used, and not '{other}'.", loader.Warnings);
    }

    [Theory]
    [InlineData(Series)]
    [InlineData("ts-retention-policy 1000\n" + Series)]
    [InlineData("ts-retention-policy 5\n" + Series + "ts-retention-policy 1000\n")]
    public void Equal_values_are_no_conflict(string file)
    {
        ConfigLoader loader = Load(file);
        Assert.Equal("1000", loader.Options.GetText(NodeOptions.Find("ts-retention-policy")!));
        Assert.Contains("built in", Assert.Single(loader.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Threads_that_read_are_no_reason_for_a_warning() => Assert.Empty(Load("io-threads-do-reads yes").Warnings);

    private static ConfigLoader Load(string file, string arguments = "")
    {
        ConfigLoader loader = ConfigLoader.Load(new ConfigSources
        {
            Path = "node.conf",
            Read = path => [new ConfigFileText(path, file, null)],
            CommandLine = ServerArguments.Parse(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Lines,
        });
        Assert.Null(loader.Error);
        return loader;
    }
}
