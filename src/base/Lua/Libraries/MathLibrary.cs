using System;

namespace Hexad.Lua.Libraries;

/// <summary>The table "math".</summary>
internal static class MathLibrary
{
    public static void Open(LuaState state)
    {
        Table table = Library.AddTable(state, "math");
        Library.Add(state, table, "abs", static call => call.Return(Math.Abs(call.Number(1))));
        Library.Add(state, table, "acos", static call => call.Return(Math.Acos(call.Number(1))));
        Library.Add(state, table, "asin", static call => call.Return(Math.Asin(call.Number(1))));
        Library.Add(state, table, "atan", static call => call.Return(Math.Atan(call.Number(1))));
        Library.Add(state, table, "atan2", static call => call.Return(Math.Atan2(call.Number(1), call.Number(2))));
        Library.Add(state, table, "ceil", static call => call.Return(Math.Ceiling(call.Number(1))));
        Library.Add(state, table, "cos", static call => call.Return(Math.Cos(call.Number(1))));
        Library.Add(state, table, "cosh", static call => call.Return(Math.Cosh(call.Number(1))));
        Library.Add(state, table, "deg", static call => call.Return(call.Number(1) / (Math.PI / 180)));
        Library.Add(state, table, "exp", static call => call.Return(Math.Exp(call.Number(1))));
        Library.Add(state, table, "floor", static call => call.Return(Math.Floor(call.Number(1))));
        Library.Add(state, table, "fmod", Remainder);
        Library.Add(state, table, "mod", Remainder);
        Library.Add(state, table, "frexp", SplitExponent);
        Library.Add(state, table, "ldexp", static call => call.Return(Math.ScaleB(call.Number(1), Exponent(call))));
        Library.Add(state, table, "log", static call => call.Return(Math.Log(call.Number(1))));
        Library.Add(state, table, "log10", static call => call.Return(Math.Log10(call.Number(1))));
        Library.Add(state, table, "max", static call => Extreme(call, 1));
        Library.Add(state, table, "min", static call => Extreme(call, -1));
        Library.Add(state, table, "modf", SplitFraction);
        Library.Add(state, table, "pow", static call => call.Return(Math.Pow(call.Number(1), call.Number(2))));
        Library.Add(state, table, "rad", static call => call.Return(call.Number(1) * (Math.PI / 180)));
        Library.Add(state, table, "random", Random);
        Library.Add(state, table, "randomseed", SeedRandom);
        Library.Add(state, table, "sin", static call => call.Return(Math.Sin(call.Number(1))));
        Library.Add(state, table, "sinh", static call => call.Return(Math.Sinh(call.Number(1))));
        Library.Add(state, table, "sqrt", static call => call.Return(Math.Sqrt(call.Number(1))));
        Library.Add(state, table, "tan", static call => call.Return(Math.Tan(call.Number(1))));
        Library.Add(state, table, "tanh", static call => call.Return(Math.Tanh(call.Number(1))));
        table[state.Constant("pi")] = Math.PI;
        table[state.Constant("huge")] = double.PositiveInfinity;
    }

    private static int Remainder(Call call) => call.Return(call.Number(1) % call.Number(2));

    private static int Exponent(Call call) => (int)Math.Clamp(call.Integer(2), -10_000, 10_000);

    private static int SplitExponent(Call call)
    {
        double number = call.Number(1);
        if (number == 0 || !double.IsFinite(number)) return call.Return(number, 0);
        int exponent = Math.ILogB(number) + 1;
        return call.Return(Math.ScaleB(number, -exponent), exponent);
    }

    private static int SplitFraction(Call call)
    {
        double number = call.Number(1);
        double whole = Math.Truncate(number);
        return call.Return(whole, double.IsInfinity(number) ? Math.CopySign(0, number) : Math.CopySign(number - whole, number));
    }

    private static int Extreme(Call call, int sign)
    {
        double result = call.Number(1);
        for (int i = 2; i <= call.Count; i++)
        {
            double other = call.Number(i);
            if (sign > 0 ? other > result : other < result) result = other;
        }

        return call.Return(result);
    }

    private static int Random(Call call)
    {
        double chance = call.State.Random.Next();
        if (call.Count == 0) return call.Return(chance);
        if (call.Count > 2) call.Fail("wrong number of arguments");
        long low = call.Count == 1 ? 1 : (int)call.Integer(1);
        long high = (int)call.Integer(call.Count);
        if (low > high) call.FailArgument(call.Count, "interval is empty");
        return call.Return(Math.Floor(chance * (high - low + 1)) + low);
    }

    private static int SeedRandom(Call call)
    {
        call.State.Random.Seed((int)call.Integer(1));
        return call.Return();
    }
}

/// <summary>
/// The generator of POSIX's drand48 family: X' = 0x5DEECE66D · X + 0xB, 48 bits, of which the highest 31 are used. The sequence is part of
/// what scripts can rely on: the same seed gives the same numbers on every server.
/// </summary>
public sealed class ScriptRandom
{
    private const ulong Factor = 0x5DEECE66D, Summand = 0xB, Bits = (1UL << 48) - 1, Start = 0x1234_ABCD_330E;

    private ulong _state = Start;

    /// <summary>Gives another number for each that is drawn, until a seed is chosen; usually null.</summary>
    public Func<double, double>? Replace { get; set; }

    /// <summary>Where it is in its sequence. Setting an earlier position repeats the numbers since then.</summary>
    public ulong Position { get => _state; set => _state = value; }

    /// <summary>Starts the sequence of a seed.</summary>
    public void Seed(int seed) => (_state, Replace) = (((ulong)(uint)seed << 16) | 0x330E, null);

    /// <summary>A fraction from 0 up to, not including, 1.</summary>
    public double Next()
    {
        _state = ((Factor * _state) + Summand) & Bits;
        double fresh = (_state >> 17) % int.MaxValue / (double)int.MaxValue;
        return Replace?.Invoke(fresh) ?? fresh;
    }
}
