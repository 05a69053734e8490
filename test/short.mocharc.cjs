/** The configuration of `npm test`. Tests that spawn Git come first, because forking slows down as a worker grows. */
module.exports = {
  ...require("../.mocharc.json"),
  parallel: true,
  jobs: 2,
  spec: [
    "test/unit/**/*.git.test.ts",
    "test/lab/*.test.ts",
    "test/lab/parts/**/*.test.ts",
    "test/unit/**/!(*.git).test.ts",
  ],
};
