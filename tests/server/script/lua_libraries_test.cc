// cjson, cmsgpack, struct and bit: known bytes, and values that survive the way there and back.
#include "server/script/lua_libraries.h"

#include <gtest/gtest.h>

#include "tests/server/script/script_tester.h"

namespace cartwheel::server::lua_libraries_test {
namespace {

struct Packed {
  std::string_view expression;
  std::string_view hex;  // as Redis 7.0.15 packs it
};

void ExpectBytes(std::span<const Packed> cases) {
  ScriptTester tester;
  for (const Packed& each : cases) {
    const std::string reply =
        tester.Run("return (string.gsub(" + std::string(each.expression) +
                   ", '.', function(c) return string.format('%02x', c:byte()) end))");
    EXPECT_EQ(reply,
              "$" + std::to_string(each.hex.size()) + "\r\n" + std::string(each.hex) + "\r\n")
        << each.expression;
  }
}

void ExpectTrue(std::initializer_list<std::string_view> claims) {
  ScriptTester tester;
  for (const std::string_view claim : claims) {
    EXPECT_EQ(tester.Run("return " + std::string(claim)), ":1\r\n") << claim;
  }
}

void ExpectErrors(std::initializer_list<std::pair<std::string_view, std::string_view>> cases) {
  ScriptTester tester;
  for (const auto& [call, error] : cases) {
    const std::string reply = tester.Run("local x = " + std::string(call));
    EXPECT_TRUE(reply.starts_with("-ERR user_script:1: " + std::string(error) + " script: "))
        << call << reply;
  }
}

TEST(Struct, PacksKnownBytes) {
  constexpr Packed kCases[] = {
      {"struct.pack('>I2<i4!8dbs', 1, -2, 1.5, 3, 'ab')",
       "0001feffffff0000000000000000f83f03616200"},
      {"struct.pack('f>d', 1.5, 2)", "0000c03f4000000000000000"},
      {"struct.pack('b h', 300, -1)", "2cffff"},
      {"struct.pack('I', -1)", "ffffffff"},
      {"struct.pack('I10', 1)", "01000000000000000000"},
      {"struct.pack('>i3', -5)", "fffffb"},
      {"struct.pack('xx')", "0000"},
      {"struct.pack('c0c1', 'abc', 'xyz')", "61626378"},
  };
  ExpectBytes(kCases);
}

TEST(Struct, UnpacksWhatItPacks) {
  ExpectTrue({
      "struct.unpack('>i3', struct.pack('>i3', -5)) == -5",
      "struct.unpack('<L', struct.pack('<L', 2^53)) == 2^53",
      "struct.unpack('d', struct.pack('d', 0.1)) == 0.1",
      "select(2, struct.unpack('bs', struct.pack('bs', 1, 'abc'))) == 'abc'",
      "select(2, struct.unpack('<i2bc0', '\\1\\2\\3abc')) == 'abc'",
      "select(3, struct.unpack('!4 b i4', '\\1\\0\\0\\0\\2\\0\\0\\0')) == 9",
      "struct.unpack('b', '\\1\\2', 2) == 2",
      "struct.size('!ibd') == 16",
  });
}

TEST(Struct, SaysWhatIsWrong) {
  ExpectErrors({
      {"struct.pack('z', 1)", "bad argument #1 to 'pack' (invalid format option 'z')"},
      {"struct.pack('I33', 1)", "integral size 33 is larger than limit of 32"},
      {"struct.pack('c5', 'ab')", "bad argument #3 to 'pack' (string too short)"},
      {"struct.pack('!3i', 1)", "alignment 3 is not a power of 2"},
      {"struct.pack('i99999999999', 1)", "integral size overflow"},
      {"struct.pack('i')", "bad argument #2 to 'pack' (number expected, got nil)"},
      {"struct.unpack('I4', 'abc')", "bad argument #2 to 'unpack' (data string too short)"},
      {"struct.unpack('I4', 'abcdef', 2^52)",
       "bad argument #2 to 'unpack' (data string too short)"},
      {"struct.unpack('bc0', '\\9abc')", "bad argument #2 to 'unpack' (data string too short)"},
      {"struct.unpack('bc0', '\\255abc')", "bad argument #2 to 'unpack' (data string too short)"},
      {"struct.unpack('s', 'abc')", "unfinished string in data"},
      {"struct.unpack('c0', 'abc')", "format 'c0' needs a previous size"},
      {"struct.unpack('i', 'abcd', 0)",
       "bad argument #3 to 'unpack' (offset must be 1 or greater)"},
      {"struct.size('s')", "bad argument #1 to 'size' (option 's' has no fixed size)"},
  });
}

TEST(MessagePack, PacksKnownBytes) {
  constexpr Packed kCases[] = {
      {"cmsgpack.pack({1, 2, {a = 1}}, 'x', 1.5, -3)", "93010281a16101a178ca3fc00000fd"},
      {"cmsgpack.pack(1/3)", "cb3fd5555555555555"},
      {"cmsgpack.pack({})", "90"},
      {"cmsgpack.pack(nil, true, false)", "c0c3c2"},
      {"cmsgpack.pack(127, 128, 255, 256, 65536, 2^32)",
       "7fcc80ccffcd0100ce00010000cf0000000100000000"},
      {"cmsgpack.pack(-32, -33, -128, -129, -32769)", "e0d0dfd080d1ff7fd2ffff7fff"},
      {"cmsgpack.pack(-2^31 - 1)", "d3ffffffff7fffffff"},
      {"cmsgpack.pack(string.rep('x', 32)):sub(1, 3)", "d92078"},
      {"cmsgpack.pack(string.rep('x', 256)):sub(1, 3)", "da0100"},
      {"cmsgpack.pack(string.rep('x', 65536)):sub(1, 5)", "db00010000"},
      {"cmsgpack.pack({[1.5] = 1})", "81ca3fc0000001"},
      {"(function() local t = {} t[1] = t return cmsgpack.pack(t) end)()",
       "91919191919191919191919191919191c0"},
      {"(function() local t = {} for i = 1, 16 do t[i] = 0 end return cmsgpack.pack(t) end)()",
       "dc001000000000000000000000000000000000"},
  };
  ExpectBytes(kCases);
}

TEST(MessagePack, UnpacksWhatItPacks) {
  ExpectTrue({
      "cmsgpack.unpack(cmsgpack.pack({a = {1, 2, {b = 'c'}}})).a[3].b == 'c'",
      "select('#', cmsgpack.unpack(cmsgpack.pack(1, nil, 'x'))) == 3",
      "cmsgpack.unpack(cmsgpack.pack(-2^40)) == -2^40",
      "cmsgpack.unpack(cmsgpack.pack(0.1)) == 0.1",
      "#cmsgpack.unpack(cmsgpack.pack(string.rep('x', 70000))) == 70000",
      "cjson.encode({cmsgpack.unpack_one('\\1\\2\\3', 1)}) == '[2,2]'",
      "cjson.encode({cmsgpack.unpack_limit('\\1\\2\\3', 2)}) == '[2,1,2]'",
      "cjson.encode({cmsgpack.unpack_limit('\\1\\2\\3', 2, 1)}) == '[-1,2,3]'",
  });
}

TEST(MessagePack, SaysWhatIsWrong) {
  ExpectErrors({
      {"cmsgpack.pack()", "bad argument #0 to 'pack' (MessagePack pack needs input.)"},
      {"cmsgpack.unpack('\\146\\1')", "Missing bytes in input."},
      {"cmsgpack.unpack('\\221\\255\\255\\255\\255')", "Missing bytes in input."},
      {"cmsgpack.unpack('\\193')", "Bad data format in input."},
      {"cmsgpack.unpack(string.rep('\\145', 1e6))",
       "stack overflow (too many return values at once; use unpack_one or unpack_limit instead.)"},
      {"cmsgpack.unpack({})", "bad argument #1 to 'unpack' (string expected, got table)"},
      {"cmsgpack.unpack_one('a', 5)", "Start offset 5 greater than input length 1."},
      {"cmsgpack.unpack_one('a', -1)",
       "Invalid request to unpack with offset of -1 and limit of 1."},
  });
}

TEST(Json, EncodesAndDecodes) {
  ExpectTrue({
      "cjson.encode({1, 2, {a = 1.5}}) == '[1,2,{\"a\":1.5}]'",
      "cjson.encode({}) == '{}'",
      "cjson.encode('a/b\\n') == '\"a\\\\/b\\\\n\"'",
      "cjson.encode(1e15) == '1e+15'",
      "cjson.decode('{\"a\":[1,null,true]}').a[2] == cjson.null",
      "cjson.decode(cjson.encode({x = {y = 'z'}})).x.y == 'z'",
  });
}

TEST(LuaLibraries, EncodeTheNamesOfATableInOneOrder) {
  ExpectTrue({
      R"(cjson.encode({e = 5, b = {{z = {}, y = '},"'}, 1}, d = 4, a = '\\', c = {q = 1, p = 2}})
           == [[{"a":"\\","b":[{"y":"},\"","z":{}},1],"c":{"p":2,"q":1},"d":4,"e":5}]])",
      R"(cjson.encode({'{', ','}) == '["{",","]')",
      R"(cmsgpack.pack({d = 4, c = {z = 1, y = 2}, e = 5, a = 1, b = 2})
           == '\133\161a\1\161b\2\161c\130\161y\2\161z\1\161d\4\161e\5')",
  });
}

TEST(Bit, WorksOn32Bits) {
  ExpectTrue({"bit.band(7, 3) == 3", "bit.tohex(255) == '000000ff'", "bit.bnot(0) == -1"});
}

}  // namespace
}  // namespace cartwheel::server::lua_libraries_test
