using Hexad.Lua;

namespace Hexad.Scripting;

/// <summary>
/// The names of the fields by which scripts tell replies from plain tables, made once for each state so that they are found by reference.
/// </summary>
public sealed class ReplyFields(LuaState state)
{
    /// <summary>
    /// Set in errors that a command has replied: they have been counted, and are not counted again if the script returns them.
    /// </summary>
    public readonly LuaString IsCounted = state.Constant("ignore_error_stats_update");

    public readonly LuaString Ok = state.Constant("ok");
    public readonly LuaString Error = state.Constant("err");
    public readonly LuaString Double = state.Constant("double");
    public readonly LuaString BigNumber = state.Constant("big_number");
    public readonly LuaString Verbatim = state.Constant("verbatim_string");
    public readonly LuaString Format = state.Constant("format");
    public readonly LuaString String = state.Constant("string");
    public readonly LuaString Map = state.Constant("map");
    public readonly LuaString Set = state.Constant("set");
}
